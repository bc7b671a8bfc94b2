package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CpuTime;
import io.millrace.bench.compare.host.Proc;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * How long requests take at a share of the {@link PeakRate}. All proxies get the same rate; one that is far too slow for it is left out.
 *
 * <p>Why: a closed loop sends less while a proxy stalls, and so hides the stall.
 */
final class Latency implements Study.OnRunning {
    private final String name;
    private final String title;
    private final PeakRate peak;
    private final int percent;
    private int perSecond;

    Latency(String name, String title, PeakRate peak, int percent) {
        this.name = name;
        this.title = title;
        this.peak = peak;
        this.percent = percent;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String title() {
        return title;
    }

    @Override
    public Door door() {
        return peak.door();
    }

    @Override
    public List<Figure> figures() {
        return List.of(
                Figure.P99_MICROS,
                Figure.P999_MICROS,
                Figure.P50_MICROS,
                Figure.MAX_MICROS,
                Figure.LATE_P99_MICROS,
                Figure.RATE_ASKED,
                Figure.PER_SECOND,
                Figure.HELD,
                Figure.PER_CPU_SECOND,
                Figure.USER_MICROS,
                Figure.SYSTEM_MICROS,
                Figure.RESIDENT_MIB,
                Figure.ERRORS);
    }

    @Override
    public List<Figure> compared() {
        return List.of(Figure.P50_MICROS, Figure.P99_MICROS, Figure.P999_MICROS);
    }

    @Override
    public void warmUp(Lab lab, Contender contender, Server server) {
        peak.warmUp(lab, server, lab.settings().warmupSecondsOf(contender));
    }

    @Override
    public void prepare(Lab lab, Server first, Consumer<String> progress) {
        perSecond = lab.settings().rate();
        if (perSecond == 0) {
            int most = peak.perSecond(lab, first);
            perSecond = Math.max(1, most * percent / 100);
            progress.accept(String.format(
                    Locale.ROOT,
                    "%s: %,d requests a second, %d %% of the %,d that %s holds",
                    name,
                    perSecond,
                    percent,
                    most,
                    first.name()));
        }
    }

    @Override
    public boolean isTooSlow(Server peer) {
        return !peak.mayReach(peer, perSecond);
    }

    @Override
    public Measured measure(Lab lab, Server server) {
        CpuTime before = Proc.cpuTime(server.pid());
        double machineBefore = Proc.machineSeconds();
        Load load = new Generator(lab.loadCore())
                .fixedRate(
                        peak.traffic(lab), server.port(door()), lab.settings().seconds(), perSecond);
        double machine = Proc.machineSeconds() - machineBefore;
        CpuTime used = Proc.cpuTime(server.pid()).minus(before);
        return Measured.of(load, used, machine, Proc.residentBytes(server.pid()));
    }
}
