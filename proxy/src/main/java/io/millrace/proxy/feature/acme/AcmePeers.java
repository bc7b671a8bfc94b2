package io.millrace.proxy.feature.acme;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The other nodes of the cluster. Threading: that of the {@link CertificateManager}. */
@NullMarked
interface AcmePeers {
    /** For a node without a cluster. */
    AcmePeers NONE = new AcmePeers() {
        @Override
        public Map<String, PeerReport> reports() {
            return Map.of();
        }

        @Override
        public void publish(@Nullable PeerReport report) {}
    };

    /** Those of the reachable nodes that have ACME configured, by node name. */
    Map<String, PeerReport> reports();

    /** Replaces this node's report; null withdraws it. */
    void publish(@Nullable PeerReport report);

    /** Whether a reachable node has sent no report, perhaps not yet. */
    default boolean anySilent() {
        return false;
    }
}
