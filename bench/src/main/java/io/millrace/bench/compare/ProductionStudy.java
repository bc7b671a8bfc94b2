package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import org.jspecify.annotations.NullMarked;

/**
 * Requests per CPU second under the production workload.
 *
 * @param varied whether paths, cookies and tokens differ between requests. h2load cannot vary headers, so {@code bench/load} sends those.
 */
@NullMarked
record ProductionStudy(String name, String title, Traffic traffic, boolean varied) implements RequestsPerCpuSecond {
    static final Traffic HTTP1 = new Traffic("http1", false, 64, 1);
    static final Traffic HTTP1_TLS = new Traffic("http1", true, 64, 1);
    static final Traffic HTTP2_TLS = new Traffic("http2", true, 32, 4);

    @Override
    public Door door() {
        return traffic.tls() ? Door.PRODUCTION_TLS : Door.PRODUCTION;
    }

    @Override
    public Load load(Lab lab, Server server, int seconds) {
        int port = server.port(door());
        return varied
                ? new Generator(lab.loadCore()).closedLoop(traffic.sending(BrowserRequest.varied()), port, seconds)
                : new H2load(lab.loadCore()).run(traffic, BrowserRequest.repeated(), port, seconds);
    }
}
