package io.millrace.proxy.net.egress;

import io.millrace.healthcheck.PassOver;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.ByteCounts;
import io.millrace.proxy.net.socket.SocketBinding;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One link to one endpoint: its source addresses, and what live traffic has found out about it. Threading: any. */
@NullMarked
final class LinkPath {

    /** @param ports null if the kernel chooses the source address */
    record Source(SocketBinding binding, @Nullable SourcePorts ports) {}

    private final Link link;
    private final PassOver backoff = new PassOver();
    private final LongAdder requests = new LongAdder();
    private final AtomicInteger turn = new AtomicInteger();
    private volatile List<Source> sources = List.of();
    private volatile List<ByteCounts> bytesByWorker = List.of();
    private volatile boolean failing;
    private volatile boolean dropsPackets;

    LinkPath(Link link) {
        this.link = link;
    }

    Link link() {
        return link;
    }

    /** HTTP requests, TCP connections and UDP flows. */
    LongAdder requests() {
        return requests;
    }

    /** Counts the bytes of new connections for the zones whose links are {@code via}. */
    void countFor(List<String> via) {
        bytesByWorker = link.bytes(via);
    }

    ByteCounts bytes(Worker worker) {
        return bytesByWorker.get(worker.index());
    }

    PassOver backoff() {
        return backoff;
    }

    /** Returns whether they differ from the previous ones. */
    boolean sources(List<Source> next) {
        boolean changed = !next.equals(sources);
        sources = next;
        return changed;
    }

    boolean has(Source source) {
        return sources.contains(source);
    }

    /** The source of a socket that is bound to {@code local}. One that is no longer configured counts no ports. */
    Source sourceOf(InetSocketAddress local) {
        for (Source source : sources) {
            InetAddress address = source.binding().source();
            if (address == null || address.equals(local.getAddress())) {
                return source;
            }
        }
        return new Source(new SocketBinding(local.getAddress(), null, 0), null);
    }

    /** The source addresses in the order to try them: round robin, with those that ran out of ports lately last. */
    List<Source> nextSources(long nowNanos) {
        List<Source> all = sources;
        if (all.size() == 1) {
            return all;
        }
        List<Source> order = new ArrayList<>(all.size());
        List<Source> avoided = new ArrayList<>(0);
        int first = Math.floorMod(turn.getAndIncrement(), all.size());
        for (int i = 0; i < all.size(); i++) {
            Source source = all.get((first + i) % all.size());
            (source.ports() != null && source.ports().avoided(nowNanos) ? avoided : order).add(source);
        }
        order.addAll(avoided);
        return order;
    }

    /** Whether the trial after a backoff has failed too. One lost SYN is not enough to drop connections. */
    boolean failing() {
        return failing;
    }

    /** Whether the last failure was in the network, so that only a reply can show that the link works again. */
    boolean dropsPackets() {
        return dropsPackets;
    }

    /** Starts or doubles the backoff. Returns whether this makes the link {@link #failing}. */
    boolean failed(boolean inNetwork, long nowNanos) {
        dropsPackets = inNetwork;
        boolean again = !backoff.failed(nowNanos);
        if (again && inNetwork && !failing) {
            failing = true;
            return true;
        }
        return false;
    }

    /** Ends the backoff. */
    void works() {
        if (backoff.succeeded()) {
            failing = false;
        }
    }
}
