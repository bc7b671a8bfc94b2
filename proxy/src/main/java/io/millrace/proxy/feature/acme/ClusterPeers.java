package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.sessionsync.shared.SharedState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exchanges {@link PeerReport}s through the cluster, and decodes or encodes one only when it has changed. */
@NullMarked
final class ClusterPeers implements AcmePeers {
    static final ReportTopic TOPIC = new ReportTopic(9);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterPeers.class);

    private record Received(ByteBuffer bytes, @Nullable PeerReport report) {}

    private final SharedState shared;
    private final Map<String, Received> received = new HashMap<>();
    private @Nullable PeerReport published;

    ClusterPeers(SharedState shared) {
        this.shared = shared;
    }

    @Override
    public Map<String, PeerReport> reports() {
        Map<String, ByteBuffer> current = TOPIC.current(shared.reports());
        received.keySet().retainAll(current.keySet());
        Map<String, PeerReport> reports = new TreeMap<>();
        current.forEach((node, bytes) -> {
            Received last = received.get(node);
            if (last == null || !last.bytes().equals(bytes)) {
                last = new Received(bytes, decode(node, bytes));
                received.put(node, last);
            }
            if (last.report() != null) {
                reports.put(node, last.report());
            }
        });
        return reports;
    }

    private static @Nullable PeerReport decode(String node, ByteBuffer bytes) {
        try {
            return bytes.hasRemaining() ? PeerReport.decode(bytes) : null;
        } catch (IOException e) {
            LOG.warn("acme: cannot read the report of node {}: {}", node, e.getMessage());
            return null;
        }
    }

    @Override
    public void publish(@Nullable PeerReport report) {
        if (!Objects.equals(report, published)) {
            published = report;
            TOPIC.publish(shared.reports(), report == null ? new byte[0] : report.encode());
        }
    }

    @Override
    public boolean anySilent() {
        return shared.confirmations(List.of()).entrySet().stream()
                .anyMatch(peer -> peer.getValue() != SharedState.Confirmation.UNREACHABLE
                        && !received.containsKey(peer.getKey()));
    }
}
