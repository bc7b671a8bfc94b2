package io.millrace.bench.compare;

import static io.millrace.bench.compare.goodput.QueueingBackend.CAPACITY_PER_SECOND;

import io.millrace.bench.compare.goodput.ImpatientClients;
import io.millrace.bench.compare.goodput.ImpatientClients.Tally;
import io.millrace.bench.compare.goodput.QueueingBackend;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Responses in time, in percent of a backend's capacity, from 8 s after the load jumps. Each contender runs on defaults
 * and tuned. All are new processes with a backend of their own, and run side by side, because the backends only wait.
 *
 * @param percent the offered load, in percent of the capacity
 */
@NullMarked
record GoodputStudy(int percent) implements Study {
    /** The end of a tuned contender's name. */
    static final String TUNED = "-tuned";

    private static final Duration PATIENCE = Duration.ofSeconds(2);
    private static final int CALM_SECONDS = 3;
    private static final int SETTLING_SECONDS = 8;

    @Override
    public String name() {
        return "goodput-" + percent;
    }

    @Override
    public String title() {
        return "Load of " + percent + " % of the capacity";
    }

    @Override
    public Door door() {
        return Door.GOODPUT;
    }

    @Override
    public List<Figure> figures() {
        return List.of(Figure.GOODPUT, Figure.P50_MICROS, Figure.REJECTED_PER_SECOND, Figure.HELD);
    }

    Map<Contender, Measured> measure(Lab lab, List<Contender> contenders) {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
        EventLoop backends = loops.next();
        EventLoop clients = loops.next();
        ChannelGroup listeners = new DefaultChannelGroup(backends);
        List<Server> servers = new ArrayList<>();
        Map<Contender, Integer> ports = new LinkedHashMap<>();
        try {
            variants(contenders, Door.GOODPUT, Door.GOODPUT_TUNED).forEach((contender, door) -> {
                Server server = lab.start(contender, door.group(), QueueingBackend.start(backends, listeners));
                servers.add(server);
                ports.put(contender, server.port(door));
            });
            return load(clients, ports, lab.settings().seconds());
        } finally {
            // A graceful shutdown would wait for the backends' queues.
            servers.forEach(Server::kill);
            servers.forEach(Server::close);
            listeners.close().syncUninterruptibly();
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    /** Each contender that can take part, on defaults and tuned. */
    static Map<Contender, Door> variants(List<Contender> contenders, Door defaults, Door tuned) {
        Map<Contender, Door> doors = new LinkedHashMap<>();
        contenders.stream().filter(contender -> contender.has(defaults)).forEach(contender -> {
            doors.put(contender, defaults);
            doors.put(tuned(contender), tuned);
        });
        return doors;
    }

    private static Contender tuned(Contender contender) {
        return contender instanceof Peer peer
                ? new Peer(peer.name() + TUNED, peer.kind(), peer.program())
                : ((Millrace) contender).withPool(contender.name() + TUNED, "overload: on");
    }

    private Map<Contender, Measured> load(EventLoop loop, Map<Contender, Integer> ports, int seconds) {
        Map<Contender, Future<Tally>> tallies = new LinkedHashMap<>();
        ports.forEach((contender, port) -> {
            ImpatientClients clients = new ImpatientClients(
                    loop, new InetSocketAddress(InetAddress.getLoopbackAddress(), port), List.of("/"), PATIENCE, 1);
            var unusedCalm = clients.offer(CAPACITY_PER_SECOND / 2, CALM_SECONDS);
            var unusedSettling = clients.offer(perSecond(), SETTLING_SECONDS);
            tallies.put(contender, clients.offer(perSecond(), seconds));
        });
        Map<Contender, Measured> results = new LinkedHashMap<>();
        tallies.forEach((contender, tally) ->
                results.put(contender, measured(tally.syncUninterruptibly().getNow(), seconds)));
        return results;
    }

    private long perSecond() {
        return CAPACITY_PER_SECOND * percent / 100;
    }

    Measured measured(Tally tally, int seconds) {
        double[] latencies =
                tally.servedMicros().stream().mapToDouble(Long::doubleValue).toArray();
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(Figure.GOODPUT, 100.0 * latencies.length / (double) (CAPACITY_PER_SECOND * seconds));
        figures.put(Figure.REJECTED_PER_SECOND, (double) tally.rejected() / seconds);
        figures.put(Figure.HELD, tally.unsent() <= perSecond() * seconds / 100 ? 1.0 : 0.0);
        if (latencies.length > 0) {
            figures.put(Figure.P50_MICROS, Summary.median(latencies));
        }
        return Measured.of(figures);
    }
}
