package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import org.jspecify.annotations.NullMarked;

/** Requests per CPU second under the production workload over HTTP/3, with the connections and streams of HTTP/2. */
@NullMarked
record Http3Study(String name, String title) implements RequestsPerCpuSecond {
    /** Few requests a second reach the JIT's thresholds late, and the generator has to warm up as well. */
    private static final int WARMUP_FACTOR = 3;

    @Override
    public Door door() {
        return Door.HTTP3;
    }

    @Override
    public void warmUp(Lab lab, Contender contender, Server server) {
        // Each measured run opens and closes its connections. If the JIT has not seen that, it compiles during the run.
        for (int run = 0; run < WARMUP_FACTOR * lab.settings().warmupSecondsOf(contender); run++) {
            load(lab, server, 1);
        }
    }

    @Override
    public Load load(Lab lab, Server server, int seconds) {
        return new Http3Load(BrowserRequest.repeated(), server.port(door())).run(ProductionStudy.HTTP2_TLS, seconds);
    }
}
