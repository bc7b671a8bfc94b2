package io.millrace.bench.compare.recovery;

import io.millrace.bench.compare.goodput.ImpatientClients;
import io.millrace.bench.compare.goodput.ImpatientClients.Tally;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The clients of one pool, and the two periods in which they are counted. */
@NullMarked
public record PoolLoad(Period beforeFault, Period settled) {
    public static final int CALM_SECONDS = 20;

    private static final int START_SECONDS = 5;
    private static final int COUNTED_SECONDS = 40;
    private static final int PEAK_SECONDS = 15;
    private static final List<String> PATHS = List.of("/", "/news", "/search", "/cart", "/offers", "/help");

    /** Its methods wait for the last of its clients. */
    public record Period(int perSecond, int seconds, Future<Tally> tally) {
        public double servedPerSecond() {
            return (double) tally.syncUninterruptibly().getNow().servedMicros().size() / seconds;
        }

        public double servedPercent() {
            return 100 * servedPerSecond() / perSecond;
        }

        public boolean heldRate() {
            return tally.syncUninterruptibly().getNow().unsent() <= perSecond * seconds / 100;
        }
    }

    /** Schedules all requests, for a fault that begins in {@link #CALM_SECONDS}. */
    public static PoolLoad start(EventLoop loop, Situation situation, int pool, int port) {
        InetSocketAddress listener = new InetSocketAddress(situation.address(pool, 1), port);
        Duration patience = Duration.ofSeconds(situation.patienceSeconds);
        ImpatientClients clients = new ImpatientClients(loop, listener, PATHS, patience, pool);
        send(clients, situation.usualPerSecond, START_SECONDS);
        Period beforeFault = send(clients, situation.usualPerSecond, CALM_SECONDS - START_SECONDS);
        if (situation == Situation.THRASHING) {
            send(clients, pool % 2 == 0 ? 20 : 30, PEAK_SECONDS);
        }
        int perSecond = situation == Situation.FULL ? 40 : situation.usualPerSecond;
        int settlingSeconds = situation.backups > 0 ? 20 : 10;
        send(clients, perSecond, settlingSeconds);
        Period settled = send(clients, perSecond, COUNTED_SECONDS);
        // The last counted clients must not have the backends to themselves.
        send(clients, perSecond, situation.patienceSeconds);
        return new PoolLoad(beforeFault, settled);
    }

    private static Period send(ImpatientClients clients, int perSecond, int seconds) {
        return new Period(perSecond, seconds, clients.offerAndFollow(perSecond, seconds));
    }
}
