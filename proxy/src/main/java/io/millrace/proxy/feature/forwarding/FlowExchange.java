package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.feature.forwarding.FlowCodec.Message;
import io.millrace.proxy.feature.forwarding.FlowCodec.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Copies logs between nodes. Each node reports the heads of its logs, and a peer that is behind requests one page at a
 * time. A slow peer therefore fills no queue, and a node without the service gets no message.
 *
 * <p>Threading: the flow thread.
 */
@NullMarked
final class FlowExchange {
    private static final long RETRY_MILLIS = 500;

    /** The responses to this many requests leave room in the cluster's queue for a peer. */
    private static final int MAX_REQUESTS_PER_PEER = 8;

    /** The cluster. Messages may be lost, repeated or reordered. */
    interface Peers {
        void publish(byte[] report);

        Map<String, ByteBuffer> reports();

        void send(String peer, byte[] message);
    }

    /**
     * One log. With a new epoch, all peers' logs are read again.
     *
     * @param merge applies a peer's records, and gets the epoch of that peer's log
     */
    record Shared(Service service, FlowLog log, long epoch, BiConsumer<List<FlowRecord>, Long> merge) {}

    private record Link(String peer, long log, long peerEpoch, long ownEpoch) {}

    private static final class Cursor {
        /** The peer's head when it appeared. */
        final long firstHead;

        long index;
        long retryAtMillis = Long.MIN_VALUE;

        Cursor(long firstHead) {
            this.firstHead = firstHead;
        }
    }

    private final Peers peers;
    private Map<Link, Cursor> cursors = Map.of();
    private int turns;

    FlowExchange(Peers peers) {
        this.peers = peers;
    }

    /** Whether this node has what each peer had when it appeared. */
    boolean caughtUp() {
        return cursors.values().stream().allMatch(cursor -> cursor.index >= cursor.firstHead);
    }

    /** The names of the peers that have a log. */
    List<String> peersOf(long log) {
        return cursors.keySet().stream()
                .filter(link -> link.log() == log)
                .map(Link::peer)
                .sorted()
                .toList();
    }

    /** Reports the heads of the logs, and requests what is missing. */
    void turn(Map<Long, Shared> logs, long nowMillis) {
        List<Position> own = new ArrayList<>();
        logs.forEach((id, shared) ->
                own.add(new Position(id, shared.epoch(), shared.log().head())));
        peers.publish(FlowCodec.encodeHeads(own));
        Map<Link, Cursor> current = new HashMap<>();
        turns++;
        peers.reports().forEach((peer, report) -> {
            long waiting = cursors.entrySet().stream()
                    .filter(each -> each.getKey().peer().equals(peer) && nowMillis < each.getValue().retryAtMillis)
                    .count();
            List<Position> heads = FlowCodec.decodeHeads(report);
            Collections.rotate(heads, turns * MAX_REQUESTS_PER_PEER);
            for (Position head : heads) {
                Shared shared = logs.get(head.log());
                if (shared == null) {
                    continue;
                }
                Link link = new Link(peer, head.log(), head.epoch(), shared.epoch());
                Cursor cursor = cursors.getOrDefault(link, new Cursor(head.index()));
                current.put(link, cursor);
                if (cursor.index < head.index()
                        && nowMillis >= cursor.retryAtMillis
                        && waiting++ < MAX_REQUESTS_PER_PEER) {
                    cursor.retryAtMillis = nowMillis + RETRY_MILLIS;
                    Message request =
                            new Message(new Position(head.log(), head.epoch(), cursor.index), shared.epoch(), null);
                    peers.send(peer, FlowCodec.encode(request, shared.service(), nowMillis));
                }
            }
        });
        cursors = current;
    }

    void receive(String peer, byte[] bytes, Map<Long, Shared> logs, long nowMillis) {
        Message message = FlowCodec.decode(
                bytes, id -> logs.containsKey(id) ? logs.get(id).service() : null, nowMillis);
        if (message == null) {
            return;
        }
        Position after = message.after();
        Shared shared = Objects.requireNonNull(logs.get(after.log()));
        FlowLog.Page page = message.page();
        if (page != null) {
            Cursor cursor = cursors.get(new Link(peer, after.log(), after.epoch(), message.reader()));
            if (cursor != null && cursor.index == after.index()) {
                shared.merge().accept(page.records(), after.epoch());
                cursor.index = page.end();
                cursor.retryAtMillis = Long.MIN_VALUE;
            }
        } else if (after.epoch() == shared.epoch()) {
            FlowLog.Page next = shared.log().read(after.index(), FlowCodec.MAX_RECORDS, message.reader());
            peers.send(peer, FlowCodec.encode(new Message(after, message.reader(), next), shared.service(), nowMillis));
        }
    }
}
