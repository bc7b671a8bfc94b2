package io.millrace.proxy.feature.acme;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node acts for a name. Every node ranks the nodes that want the name by the same hash, and each attempt
 * moves the first one to the end. A node of a lower rank steps in only if those before it have let their time pass.
 * Pure.
 */
@NullMarked
final class OrderQueue {
    private static final long TAKEOVER_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private final String self;
    private final Map<String, PeerReport> peers;
    private final long sinceMillis;
    private final Map<String, List<String>> nodesByName = new HashMap<>();

    /** @param sinceMillis when this node became able to order */
    OrderQueue(String self, Map<String, PeerReport> peers, long sinceMillis) {
        this.self = self;
        this.peers = peers;
        this.sinceMillis = sinceMillis;
        peers.forEach((node, report) -> {
            if (report.able()) {
                report.renewals()
                        .forEach(each -> nodesByName
                                .computeIfAbsent(each.name(), name -> new ArrayList<>())
                                .add(node));
            }
        });
    }

    /**
     * Of the names whose time has come and whose turn is this node's, the one that has waited longest; null for none.
     */
    @Nullable
    Renewal next(Stream<Renewal> renewals, ToLongFunction<Renewal> dueMillis, long nowMillis) {
        return renewals.filter(each -> dueMillis.applyAsLong(each) <= nowMillis)
                .filter(each -> peers.values().stream().noneMatch(peer -> peer.ordersName(each.name())))
                .sorted(Comparator.comparingLong(dueMillis))
                .filter(each -> {
                    long waitedMillis = Math.max(0, nowMillis - Math.max(dueMillis.applyAsLong(each), sinceMillis));
                    return waitedMillis >= rank(each) * Math.min(TAKEOVER_MILLIS, 2 * each.patienceMillis());
                })
                .findFirst()
                .orElse(null);
    }

    private int rank(Renewal renewal) {
        String own = AcmeKeys.sha256(renewal.name() + " " + self);
        List<String> others = nodesByName.getOrDefault(renewal.name(), List.of());
        long before = others.stream()
                .filter(node -> AcmeKeys.sha256(renewal.name() + " " + node).compareTo(own) < 0)
                .count();
        return Math.floorMod(before - renewal.backoff().attempts(), others.size() + 1);
    }
}
