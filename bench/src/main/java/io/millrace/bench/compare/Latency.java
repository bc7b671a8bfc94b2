package io.millrace.bench.compare;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * How long requests take at a fixed rate: 70 % of what the slower one of the peers can do, so that the proxies have the same work and none is
 * at its end; less where that would keep the processor of generator and backend busy for more than 70 % of the time, since the wait for
 * that one would be most of what is measured.
 *
 * <p>Why: a closed loop sends less while a proxy stalls, and so hides the stall.
 *
 * @param kind what the load generator calls the traffic
 */
final class Latency implements Study.OnRunning {
    private static final double SHARE_OF_SATURATION = 0.7;
    private static final int SATURATION_SECONDS = 5;
    private static final int BRIEF_SECONDS = 2;

    private final String name;
    private final String title;
    private final Door door;
    private final String kind;
    private int perSecond;

    Latency(String name, String title, Door door, String kind) {
        this.name = name;
        this.title = title;
        this.door = door;
        this.kind = kind;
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
        return door;
    }

    @Override
    public List<Figure> figures() {
        return List.of(
                Figure.P99_MICROS,
                Figure.P999_MICROS,
                Figure.P50_MICROS,
                Figure.MAX_MICROS,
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
        return List.of(Figure.P99_MICROS, Figure.P999_MICROS);
    }

    @Override
    public void warmUp(Lab lab, Contender contender, Server server) {
        int seconds = lab.settings().warmupSecondsOf(contender);
        new Generator(lab.loadCore()).closedLoop(traffic(lab), server.port(door), seconds);
    }

    @Override
    public void prepare(Lab lab, List<Server> peers, Consumer<String> progress) {
        perSecond = lab.settings().rate();
        if (perSecond == 0) {
            Peak slowest = peers.stream()
                    .map(peer -> peak(lab, peer))
                    .min(Comparator.comparingDouble(Peak::perSecond))
                    .orElseThrow(() -> new CannotCompare(name + ": no peer to take the rate from (expected: --rate)"));
            int wanted = (int) (SHARE_OF_SATURATION * slowest.perSecond());
            int bearable = (int) (SHARE_OF_SATURATION / loadSeconds(lab, slowest.peer(), wanted));
            perSecond = Math.min(wanted, bearable);
            progress.accept(chosen(slowest, wanted));
        }
    }

    /** What a peer does in a closed loop. */
    private record Peak(Server peer, double perSecond) {}

    private Peak peak(Lab lab, Server peer) {
        Load load = new Generator(lab.loadCore()).closedLoop(traffic(lab), peer.port(door), SATURATION_SECONDS);
        return new Peak(peer, load.completed() / load.seconds());
    }

    private String chosen(Peak slowest, int wanted) {
        String share = String.format(
                Locale.ROOT,
                "%s: %,d requests per second; 70 %% of what %s can do are %,d",
                name,
                perSecond,
                slowest.peer().name(),
                wanted);
        return perSecond == wanted ? share : share + ", more than generator and backend can bear on their processor";
    }

    /** Processor time of generator and backend for one request. What starting a generator takes is in both runs, and so in neither's difference. */
    private double loadSeconds(Lab lab, Server server, int rate) {
        double start = Proc.coreSeconds(lab.loadCore());
        long fewer = answered(lab, server, BRIEF_SECONDS, rate);
        double middle = Proc.coreSeconds(lab.loadCore());
        long more = answered(lab, server, BRIEF_SECONDS + SATURATION_SECONDS, rate);
        double end = Proc.coreSeconds(lab.loadCore());
        return Math.max(0, end - middle - (middle - start)) / Math.max(1, more - fewer);
    }

    private long answered(Lab lab, Server server, int seconds, int rate) {
        return new Generator(lab.loadCore())
                .fixedRate(traffic(lab), server.port(door), seconds, rate)
                .answeredInAll();
    }

    private Traffic traffic(Lab lab) {
        Traffic traffic = Traffic.of(kind, lab.settings().connections());
        return door == Door.PRODUCTION ? traffic.sending(BrowserRequest.varied()) : traffic;
    }

    @Override
    public Measured measure(Lab lab, Server server) {
        CpuTime before = Proc.cpuTime(server.pid());
        double machineBefore = Proc.machineSeconds();
        Load load = new Generator(lab.loadCore())
                .fixedRate(traffic(lab), server.port(door), lab.settings().seconds(), perSecond);
        double machine = Proc.machineSeconds() - machineBefore;
        CpuTime used = Proc.cpuTime(server.pid()).minus(before);
        return Measured.of(load, used, machine, Proc.residentBytes(server.pid()));
    }
}
