package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.drill.report.DrillReport.LinkLoad;
import io.millrace.proxy.feature.links.LinkLoss;
import io.millrace.proxy.net.egress.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The highest bandwidth on the links that take over from failed ones, read once a second. Not thread-safe. */
@NullMarked
final class LinkPeaks {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final List<Group> groups = new ArrayList<>();
    private long lastNanos;

    /** The links that remain to some zones. */
    private static final class Group {
        final LinkLoss predicted;
        final List<Link> links;
        long sent;
        long received;
        long peakBitsPerSecond;

        Group(LinkLoss predicted, List<Link> links) {
            this.predicted = predicted;
            this.links = links;
        }

        /** Returns the bytes in the busier direction since the last call. */
        long read() {
            long sentBefore = sent;
            long receivedBefore = received;
            sent = links.stream().mapToLong(Link::sentBytes).sum();
            received = links.stream().mapToLong(Link::receivedBytes).sum();
            return Math.max(sent - sentBefore, received - receivedBefore);
        }
    }

    /** {@code prediction} must be from before the links fail: afterwards they have no traffic to hand over. */
    LinkPeaks(List<LinkLoss> prediction, Counters start) {
        lastNanos = start.nanos();
        for (LinkLoss loss : prediction) {
            List<String> names = loss.remaining();
            boolean known = groups.stream()
                    .anyMatch(group -> group.predicted.remaining().equals(names));
            if (!names.isEmpty() && !known && groups.size() < Series.Kind.LINK.limit) {
                groups.add(new Group(
                        loss,
                        start.links()
                                .filter(link -> names.contains(link.name()))
                                .toList()));
            }
        }
        groups.forEach(Group::read);
    }

    /** Continues the peaks of a recording. */
    static LinkPeaks restore(List<LinkLoad> loads, Counters now) {
        LinkPeaks peaks = new LinkPeaks(
                loads.stream()
                        .map(load -> new LinkLoss(List.of(), load.links(), true, load.predicted(), 0, load.bandwidth()))
                        .toList(),
                now);
        for (int i = 0; i < peaks.groups.size(); i++) {
            peaks.groups.get(i).peakBitsPerSecond = loads.get(i).peak();
        }
        return peaks;
    }

    void update(long nanos) {
        if (nanos - lastNanos < INTERVAL_NANOS) {
            return;
        }
        double seconds = (double) (nanos - lastNanos) / 1e9;
        lastNanos = nanos;
        for (Group group : groups) {
            group.peakBitsPerSecond =
                    Math.max(group.peakBitsPerSecond, Math.round(8 * (double) group.read() / seconds));
        }
    }

    List<LinkLoad> all(String node) {
        return groups.stream()
                .map(group -> new LinkLoad(
                        group.predicted.remaining(),
                        node,
                        group.peakBitsPerSecond,
                        group.predicted.peakBitsPerSecond(),
                        group.predicted.bitsPerSecond()))
                .toList();
    }
}
