package io.millrace.bench.compare;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Requests a second under the production workload, while a CPU quota makes the warmed-up proxy the bottleneck. */
@NullMarked
record QuotaStudy(String name, String title, Traffic traffic) implements RequestsPerCpuSecond {
    private static final int MIN_USED_PERCENT = 95;

    private ProductionStudy workload() {
        return new ProductionStudy(name, title, traffic, false);
    }

    @Override
    public Door door() {
        return workload().door();
    }

    @Override
    public Load load(Lab lab, Server server, int seconds) {
        return workload().load(lab, server, seconds);
    }

    @Override
    public List<Figure> figures() {
        return List.of(
                Figure.PER_SECOND,
                Figure.QUOTA_PERCENT,
                Figure.QUOTA_USED_PERCENT,
                Figure.USER_MICROS,
                Figure.SYSTEM_MICROS,
                Figure.LOAD_CORE_PERCENT,
                Figure.ERRORS);
    }

    @Override
    public Measured measure(Lab lab, Server server) {
        Measured run = lab.quota().limit(server.pid(), () -> workload().measure(lab, server));
        return validated(run, lab.settings().quotaPercent());
    }

    /** A run that left quota unused had another bottleneck. It loses its rate, so that no median or ratio counts it. */
    static Measured validated(Measured run, int quotaPercent) {
        Map<Figure, Double> figures = new EnumMap<>(run.figures());
        Map<String, Long> errors = new LinkedHashMap<>(run.errors());
        double usedPercent = 100 * figures.getOrDefault(Figure.CORE_PERCENT, 0.0) / quotaPercent;
        figures.put(Figure.QUOTA_PERCENT, (double) quotaPercent);
        figures.put(Figure.QUOTA_USED_PERCENT, usedPercent);
        if (usedPercent < MIN_USED_PERCENT) {
            figures.remove(Figure.PER_SECOND);
            errors.put("not valid (lower --quota): % of the quota used", (long) usedPercent);
        }
        return new Measured(figures, errors);
    }
}
