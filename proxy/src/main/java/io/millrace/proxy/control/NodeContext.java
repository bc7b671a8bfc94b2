package io.millrace.proxy.control;

import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.control.admin.Waits;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.tls.ManagedCertificates;
import io.millrace.proxy.net.tls.UnusableFile;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.traffic.accesslog.LineSink;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a feature may use of its node.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
public interface NodeContext {

    /** The active configuration with its listeners and pools. A starting node has neither of those yet. */
    InForce active();

    /** The absolute path of the configuration file, which tells the nodes of a host apart; null without a file. */
    @Nullable
    Path file();

    /** Waits for the end of a reload under way, and delays the next one while {@code reader} runs. */
    <T> T betweenReloads(Supplier<T> reader);

    /** Applies what {@link FeaturePart#withEndpoints} returns now. It waits for a reload or a stop under way. */
    void refreshEndpoints();

    /**
     * Applies what {@link ConfigExtension#extend} returns now, without reading the file's configuration again. It waits
     * for a start or a reload under way, and does nothing after a handover or a stop. If it throws, nothing has changed.
     */
    void refreshConfig() throws ConfigChangeException;

    /** Why a listener's addresses cannot be bound; null if each is free, this node's own, or inherited. */
    @Nullable
    String bindProblem(ListenerConfig listener);

    /** Whether the node has started and is not stopping. */
    boolean serving();

    boolean stopping();

    /** Whether it serves and nothing in its cluster keeps clients away from it. */
    boolean ready();

    NodeHealth health();

    NodeDecisions decisions();

    /** For admin routes that take {@code wait}. */
    Waits waits();

    /** Where a feature keeps its files; null without {@code node.state-dir}. */
    default @Nullable StateDirectory store() {
        return decisions().directory();
    }

    /** The key under which all nodes hash values of clients; null without a cluster. Known from the first {@code prepare} on. */
    @Nullable
    HashSecret clusterSecret();

    /** The addresses of the other nodes that it has heard of lately. */
    List<InetAddress> peerAddresses();

    Workers workers();

    /** The number of client connections and UDP flows of all listeners. */
    int openConnections();

    /** The client for calls to other services, such as a CA or a registry. */
    OutgoingHttp http();

    /** The TLS of the listeners, and the certificates that they get at run time. */
    ManagedCertificates certificates();

    /** The certificate files that have changed and cannot be used. */
    List<UnusableFile> unusableFiles();

    /** The probes that one health checker may run at a time, given the limit on file descriptors. */
    int maxProbes();

    /** All metrics, up to this moment. */
    MeterRegistry metrics();

    /** One of the {@link FeaturePart#logs} of the configuration that is being prepared. */
    LineSink log(AccessLogConfig log);

    /** What the node has received from its predecessor in an upgrade. */
    Inheritance inheritance();

    /** The factories of this type that an embedding program gave to the builder, in order. Known in {@link Feature#start}. */
    <T> List<T> supplied(Class<T> type);

    /** The parts of this type, in the order of the list of features. */
    <T> List<T> parts(Class<T> type);

    /** A feature's own part, or that of a feature before it. */
    default <T extends FeaturePart> T part(Class<T> type) {
        return parts(type).get(0);
    }
}
