package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.DetectionProfile;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/** The keys of {@code cluster}. */
final class ClusterSpec {
    private static final int MAX_PEERS = 128;

    private static final Key<String> NAME = Key.withDefault(
            "name", Scalars.name("a cluster"), "millrace", "Cluster name; must be the same on all nodes");
    private static final Key<InetSocketAddress> BIND =
            Key.required("bind", Addresses.server(), "Local address and port at which the other nodes reach this one");
    private static final Key<List<Located<InetSocketAddress>>> PEERS = Key.optional(
            "peers",
            ListType.of("addresses", Addresses.endpoint(), 0, MAX_PEERS),
            "none",
            "Addresses of other nodes. A host name stands for all its addresses and is resolved every 10s");
    private static final Key<FileRef> CERTIFICATE =
            Key.required("certificate", new FileType(), "This node's certificate, as PEM or PKCS#12");
    private static final Key<FileRef> CA = Key.required(
            "ca", new FileType(), "The cluster's own CA (PEM). Any holder of a certificate that it signed can join");
    static final Key<Values> TLS = Key.optional(
            "tls",
            new OffOr(new Section(List.of(CERTIFICATE, CertificateKeys.KEY, CertificateKeys.PASSWORD_FILE, CA))),
            "off",
            "mTLS (TLS 1.3) between nodes; required unless bind is a loopback address");
    private static final Key<DetectionProfile> DETECTION = Key.withDefault(
            "detection",
            Scalars.oneOf(DetectionProfile.class),
            "lan",
            "Time to detect a frozen or unreachable node: fast 1.2s, lan 2s, wide 10s");
    private static final Key<Duration> READY_WITHIN = Key.withDefault(
            "ready-within",
            Scalars.duration("1s", "10m"),
            "10s",
            "Longest wait for the sessions and overrides of other nodes. After it, a joining node serves without them");
    private static final Key<OverrideScope> OVERRIDES = Key.withDefault(
            "overrides",
            Scalars.oneOf(OverrideScope.class, scope -> scope == OverrideScope.NODE ? "local" : "shared"),
            "shared",
            "Whether overrides and failback holds apply to the node that takes them or to all nodes");

    static final Section SECTION = new Section(List.of(NAME, BIND, PEERS, TLS, DETECTION, READY_WITHIN, OVERRIDES));

    private ClusterSpec() {}

    /** Null when there is none. */
    static ClusterConfig buildOrNull(Values cluster) {
        if (cluster == null) {
            return null;
        }
        Values tls = cluster.of(TLS);
        return new ClusterConfig(
                cluster.of(NAME),
                cluster.of(BIND),
                cluster.items(PEERS).stream().map(Located::value).toList(),
                tls == null ? null : CertificateKeys.files(tls, CERTIFICATE, null),
                tls == null ? null : tls.of(CA),
                cluster.of(DETECTION),
                cluster.of(READY_WITHIN),
                cluster.of(OVERRIDES));
    }

    /** The rules between the keys. */
    static void check(Values cluster, Reading reading) {
        if (cluster == null || !cluster.says(BIND)) {
            return;
        }
        InetSocketAddress bind = cluster.of(BIND);
        boolean outside = bind != null && !bind.getAddress().isLoopbackAddress();
        boolean refused = cluster.says(TLS) && cluster.of(TLS) == null && !reading.clean();
        if (outside && cluster.of(TLS) == null && !refused) {
            reading.refuse(
                    cluster.located(BIND).spot(),
                    "a cluster without tls on an address that others reach (expected: tls, or a loopback address such as 127.0.0.1:7946)");
        }
    }
}
