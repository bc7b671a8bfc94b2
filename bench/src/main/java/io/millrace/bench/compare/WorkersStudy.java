package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The production workload over HTTP/1.1 with several workers, and with the usual connections for each of them. */
@NullMarked
record WorkersStudy(int workers) implements RequestsPerCpuSecond {
    @Override
    public String name() {
        return "workers-" + workers;
    }

    @Override
    public String title() {
        return "Production, HTTP/1.1, " + workers + (workers == 1 ? " worker" : " workers");
    }

    @Override
    public Door door() {
        return Door.PRODUCTION;
    }

    @Override
    public List<Figure> compared() {
        return List.of(Figure.PER_CPU_SECOND, Figure.PER_SECOND);
    }

    @Override
    public boolean suits(Contender contender) {
        return (contender instanceof Millrace || contender instanceof Peer) && contender.has(door());
    }

    @Override
    public Load load(Lab lab, Server server, int seconds) {
        Traffic traffic = Traffic.of("http1", workers * ProductionStudy.HTTP1.connections());
        return new H2load(lab.cores().load()).run(traffic, BrowserRequest.repeated(), server.port(door()), seconds);
    }
}
