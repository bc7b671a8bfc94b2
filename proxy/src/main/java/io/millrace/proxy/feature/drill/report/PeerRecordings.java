package io.millrace.proxy.feature.drill.report;

import io.millrace.sessionsync.shared.NodeReports;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encodes this node's recording of one drill for the other nodes, and collects theirs.
 *
 * <p>A node's wall clock places its recording on the common time axis only if the ages in its messages bear that out.
 * Otherwise the ages alone do, which is exact but for the delay of the fastest message.
 *
 * <p>Threading: the report thread, except for {@link #save}.
 */
@NullMarked
final class PeerRecordings {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRecordings.class);
    private static final int MAX_RECORDINGS = 256;
    /** The fastest of a node's messages is taken to arrive within this time. */
    private static final long MAX_DELAY_MILLIS = 250;

    private static final long ROUNDING_MILLIS = 5;

    /** A recording, and the time since it began at the moment of sending. */
    record Message(long ageMillis, Recording recording) {}

    private record Source(String node, long startWallMillis) {}

    /** {@code lagMillis} is how much later than this node's the recording began, plus the delay of a message. */
    record Received(Recording recording, long lagMillis) {}

    private final String drill;
    private final Map<Source, Received> received = new LinkedHashMap<>();
    private final Map<String, Recording> latest = new HashMap<>();
    private Map<String, ByteBuffer> messages = Map.of();

    PeerRecordings(String drill) {
        this.drill = drill;
    }

    /** The message for the other nodes. A recording that would not fit loses samples. */
    static byte[] encode(Recording own, LongSupplier ageMillis) {
        byte[] message = ReportJson.compress(new Message(ageMillis.getAsLong(), own));
        int size = own.timeline().samples().size();
        return message.length <= NodeReports.MAX_BYTES || size <= 2
                ? message
                : encode(own.with(own.timeline().thinned(size * 2 / 3, millis -> false)), ageMillis);
    }

    /** Takes the latest message of each reachable node. Returns whether a node has come, gone, rolled back or finished. */
    synchronized boolean receive(Map<String, ByteBuffer> current, long ownAgeMillis) {
        boolean news = latest.keySet().retainAll(current.keySet());
        for (Map.Entry<String, ByteBuffer> entry : current.entrySet()) {
            if (!entry.getValue().equals(messages.get(entry.getKey()))) {
                news |= receive(entry.getKey(), entry.getValue(), ownAgeMillis);
            }
        }
        messages = current;
        return news;
    }

    private boolean receive(String node, ByteBuffer bytes, long ownAgeMillis) {
        Message message;
        try {
            message = ReportJson.decompress(bytes, Message.class);
        } catch (IOException e) {
            LOG.debug("the drill measurements of node {} cannot be read", node, e);
            return false;
        }
        Recording recording = message.recording();
        Source source = new Source(node, recording.startWallMillis());
        Received before = received.get(source);
        if (!recording.drill().equals(drill)) {
            return latest.remove(node) != null;
        }
        if (before == null && received.size() == MAX_RECORDINGS) {
            return false;
        }
        long lag = ownAgeMillis - message.ageMillis();
        received.put(source, new Received(recording, before == null ? lag : Math.min(lag, before.lagMillis())));
        latest.put(node, recording);
        return before == null || before.recording().stage() != recording.stage();
    }

    synchronized List<Received> save() {
        return List.copyOf(received.values());
    }

    void restore(List<Received> saved) {
        saved.forEach(each -> received.put(
                new Source(each.recording().node(), each.recording().startWallMillis()), each));
    }

    /** Whether all these nodes have reported their rollback. */
    boolean rolledBack(Collection<String> nodes) {
        return nodes.stream()
                .allMatch(node -> received.values().stream()
                        .anyMatch(each -> each.recording().node().equals(node)
                                && each.recording().endMillis() != null));
    }

    /** Whether a node that can be reached is still measuring. */
    boolean measuring() {
        return latest.values().stream().anyMatch(recording -> !recording.finished());
    }

    /** All recordings on one axis. If no node saw the start, {@code startedAt} and this node's clock place it. */
    Totals totals(Recording own, Instant startedAt) {
        List<Totals.Part> parts = new ArrayList<>(List.of(new Totals.Part(own, 0)));
        for (Received each : received.values()) {
            long byClock = each.recording().startWallMillis() - own.startWallMillis();
            long delay = each.lagMillis() - byClock;
            boolean clocksAgree = delay >= -ROUNDING_MILLIS && delay <= MAX_DELAY_MILLIS;
            parts.add(new Totals.Part(each.recording(), clocksAgree ? byClock : each.lagMillis()));
        }
        long origin = parts.stream()
                .filter(part -> !part.recording().resumed())
                .mapToLong(Totals.Part::offsetMillis)
                .min()
                .orElse(Math.min(0, startedAt.toEpochMilli() - own.startWallMillis()));
        return new Totals(parts.stream()
                .map(part -> new Totals.Part(part.recording(), part.offsetMillis() - origin))
                .sorted(Comparator.comparingLong(Totals.Part::offsetMillis))
                .toList());
    }
}
