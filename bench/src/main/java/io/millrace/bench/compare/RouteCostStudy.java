package io.millrace.bench.compare;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Requests per CPU second on a route with one policy, beside a plain route of the same node. */
@NullMarked
record RouteCostStudy(String name, String title, Door door, Function<Lab, List<String>> wrkArguments)
        implements Study.OnRunning {
    @Override
    public List<Figure> figures() {
        return List.of(Figure.SHARE_OF_PLAIN, Figure.PER_CPU_SECOND);
    }

    @Override
    public boolean suits(Contender contender) {
        return contender.side() == Contender.Side.OURS && contender.has(door);
    }

    @Override
    public void warmUp(Lab lab, Contender contender, Server server) {
        routes(lab, server).compare(lab.settings().warmupSecondsOf(contender));
    }

    @Override
    public Measured measure(Lab lab, Server server) {
        return routes(lab, server).compare(lab.settings().seconds());
    }

    private RoutePair routes(Lab lab, Server server) {
        return new RoutePair(lab, server, door, wrkArguments.apply(lab));
    }
}
