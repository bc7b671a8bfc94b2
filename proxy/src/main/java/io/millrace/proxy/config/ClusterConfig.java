package io.millrace.proxy.config;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/**
 * The cluster with which this node shares its sessions.
 *
 * @param name that all nodes of the cluster share
 * @param bind where the others reach this node
 * @param peers where others are looked for; a host name stays unresolved, and stands for all its addresses
 * @param certificate what this node shows; null for a cluster without TLS, on loopback
 * @param ca the authority whose certificates make members; null without TLS
 * @param readyWithin after which time a node that joins calls itself ready though it may lack sessions
 * @param overrides the scope of failback holds, and of overrides whose call names none
 */
public record ClusterConfig(
        String name,
        InetSocketAddress bind,
        List<InetSocketAddress> peers,
        CertificateFiles certificate,
        FileRef ca,
        DetectionProfile detection,
        Duration readyWithin,
        OverrideScope overrides) {

    public ClusterConfig {
        peers = List.copyOf(peers);
    }

    /** Whether what cannot be changed while a node runs is the same in {@code other}. */
    public boolean joinsAs(ClusterConfig other) {
        return name.equals(other.name)
                && bind.equals(other.bind)
                && (certificate == null) == (other.certificate == null)
                && detection == other.detection
                && readyWithin.equals(other.readyWithin);
    }
}
