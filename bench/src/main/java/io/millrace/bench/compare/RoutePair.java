package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CpuTime;
import io.millrace.bench.compare.host.Proc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Two routes of one node: {@code /plain}, and {@code /guarded} with the policies to measure. */
@NullMarked
record RoutePair(Lab lab, Server server, Door door, List<String> wrkOptions) {
    /** Loads each route for two halves of {@code seconds}, in an order that cancels a steady drift. */
    Measured compare(int seconds) {
        Wrk wrk = new Wrk(lab.loadCore());
        int connections = lab.settings().connections();
        Map<String, Long> errors = new HashMap<>();
        List<String> paths = List.of("/plain", "/guarded", "/guarded", "/plain");
        double[] rates = new double[paths.size()];
        for (int i = 0; i < rates.length; i++) {
            CpuTime before = Proc.cpuTime(server.pid());
            Load load = wrk.run(
                    server.port(door),
                    paths.get(i),
                    false,
                    connections,
                    (seconds + 1) / 2,
                    wrkOptions.toArray(String[]::new));
            CpuTime used = Proc.cpuTime(server.pid()).minus(before);
            rates[i] = load.completed() / used.seconds();
            load.errors().forEach((kind, count) -> errors.merge(kind, count, Long::sum));
        }
        double plain = (rates[0] + rates[3]) / 2;
        double guarded = (rates[1] + rates[2]) / 2;
        return new Measured(Map.of(Figure.SHARE_OF_PLAIN, guarded / plain, Figure.PER_CPU_SECOND, guarded), errors);
    }
}
