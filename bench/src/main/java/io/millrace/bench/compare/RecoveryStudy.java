package io.millrace.bench.compare;

import io.millrace.bench.compare.recovery.Backends;
import io.millrace.bench.compare.recovery.PoolLoad;
import io.millrace.bench.compare.recovery.Situation;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The clients that are served during a fault, once the proxy has had time to react. Each contender runs on defaults and
 * tuned. The loads are light, so all contenders and situations run side by side.
 */
@NullMarked
record RecoveryStudy(Situation situation) implements Study {

    record Result(RecoveryStudy study, Contender contender, Measured measured) {}

    private record Site(Backends backends, Server proxy, Door door) {}

    private record Running(RecoveryStudy study, Contender contender, List<PoolLoad> loads) {}

    @Override
    public String name() {
        return "recovery-" + situation.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public String title() {
        return situation.title();
    }

    @Override
    public Door door() {
        return Door.RECOVERY;
    }

    @Override
    public List<Figure> figures() {
        List<Figure> figures = new ArrayList<>(compared());
        figures.addAll(List.of(Figure.SERVED_BEFORE, Figure.HELD));
        return figures;
    }

    @Override
    public List<Figure> compared() {
        return switch (situation) {
            case SLOW, ERRORS, STALLS, FIREWALL -> List.of(Figure.SERVED);
            case FULL -> List.of(Figure.SERVED_PER_SECOND);
            case THRASHING -> List.of(Figure.SERVED, Figure.SERVED_WORST);
        };
    }

    static List<Result> measure(Lab lab, List<RecoveryStudy> studies, List<Contender> contenders) {
        if (studies.isEmpty()) {
            return List.of();
        }
        EventLoopGroup servers = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        EventLoopGroup clients = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        Map<Contender, Site> sites = new LinkedHashMap<>();
        try {
            GoodputStudy.variants(contenders, Door.RECOVERY, Door.RECOVERY_TUNED)
                    .forEach((contender, door) -> {
                        Backends backends = new Backends(servers.next());
                        sites.put(
                                contender,
                                new Site(backends, lab.start(contender, door.group(), backends.port()), door));
                    });
            List<Running> running = new ArrayList<>();
            sites.forEach((contender, site) -> {
                studies.forEach(study -> running.add(new Running(study, contender, study.load(clients.next(), site))));
                site.backends().beginFaultsIn(PoolLoad.CALM_SECONDS);
            });
            return running.stream()
                    .map(each -> new Result(each.study(), each.contender(), measured(each.loads())))
                    .toList();
        } finally {
            clients.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
            for (Site site : sites.values()) {
                // A graceful shutdown would wait for the stalled requests.
                site.proxy().kill();
                site.proxy().close();
            }
            servers.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    private List<PoolLoad> load(EventLoop loop, Site site) {
        return IntStream.range(0, situation.pools())
                .mapToObj(pool ->
                        PoolLoad.start(loop, situation, pool, site.proxy().port(site.door())))
                .toList();
    }

    private static Measured measured(List<PoolLoad> loads) {
        DoubleSummaryStatistics served = over(loads, load -> load.settled().servedPercent());
        double perSecond = over(loads, load -> load.settled().servedPerSecond()).getAverage();
        double before = over(loads, load -> load.beforeFault().servedPercent()).getAverage();
        boolean held = loads.stream()
                .allMatch(
                        load -> load.beforeFault().heldRate() && load.settled().heldRate());
        return Measured.of(Map.of(
                Figure.SERVED,
                served.getAverage(),
                Figure.SERVED_WORST,
                served.getMin(),
                Figure.SERVED_PER_SECOND,
                perSecond,
                Figure.SERVED_BEFORE,
                before,
                Figure.HELD,
                held ? 1.0 : 0.0));
    }

    private static DoubleSummaryStatistics over(List<PoolLoad> loads, ToDoubleFunction<PoolLoad> figure) {
        return loads.stream().mapToDouble(figure).summaryStatistics();
    }
}
