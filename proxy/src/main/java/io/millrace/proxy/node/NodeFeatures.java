package io.millrace.proxy.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Waits;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.tls.ManagedCertificates;
import io.millrace.proxy.net.tls.UnusableFile;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.proxy.node.cluster.Recovery;
import io.millrace.proxy.traffic.accesslog.LineSink;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The running parts of a node's features, and the view of the node that they get. */
@NullMarked
final class NodeFeatures implements NodeContext {

    private final Node node;
    private final @Nullable Path file;
    private final List<?> supplied;
    private final NodeLogs logs;
    private final int maxProbes;
    private final Waits waits;
    private final OutgoingHttp http = new OutgoingHttp();
    private final List<FeaturePart> parts = new CopyOnWriteArrayList<>();

    NodeFeatures(Node node, @Nullable Path file, List<?> supplied, NodeLogs logs, int maxProbes) {
        this.node = node;
        this.file = file == null ? null : file.toAbsolutePath().normalize();
        this.supplied = List.copyOf(supplied);
        this.logs = logs;
        this.maxProbes = maxProbes;
        this.waits = new Waits(
                () -> serving() && !node.handedOver(), event -> node.health().record(event));
    }

    /** If one feature fails, {@link #close} closes those before it. */
    void start() {
        Extensions.of(Feature.class).forEach(feature -> parts.add(feature.start(this)));
    }

    /** In the order of the list of features. */
    List<FeaturePart> all() {
        return parts;
    }

    <T> List<T> collect(Function<FeaturePart, List<T>> each) {
        return parts.stream().flatMap(part -> each.apply(part).stream()).toList();
    }

    /** The pools of a configuration with the endpoints that the parts have found. */
    List<PoolConfig> pools(Config config) {
        List<PoolConfig> pools = config.pools();
        for (FeaturePart part : parts) {
            pools = part.withEndpoints(pools);
        }
        return pools;
    }

    /** Closes each part before those that it uses. */
    void close() {
        for (int i = parts.size() - 1; i >= 0; i--) {
            parts.get(i).close();
        }
    }

    @Override
    public @Nullable Path file() {
        return file;
    }

    @Override
    public InForce active() {
        return node.inForce();
    }

    @Override
    public <T> T betweenReloads(Supplier<T> reader) {
        synchronized (node) {
            return reader.get();
        }
    }

    @Override
    public void refreshEndpoints() {
        node.refreshEndpoints();
    }

    @Override
    public void refreshConfig() throws ConfigChangeException {
        node.refreshConfig();
    }

    @Override
    public @Nullable String bindProblem(ListenerConfig listener) {
        return node.bindProblem(listener);
    }

    @Override
    public boolean serving() {
        return node.stage() == Node.Stage.SERVING;
    }

    @Override
    public int openConnections() {
        return node.admission().open();
    }

    @Override
    public Waits waits() {
        return waits;
    }

    @Override
    public boolean stopping() {
        return node.stage() == Node.Stage.STOPPING;
    }

    @Override
    public boolean ready() {
        Recovery recovery = node.recoveryOrNull();
        return serving() && (recovery == null || recovery.problem() == null);
    }

    @Override
    public NodeHealth health() {
        return node.health();
    }

    @Override
    public NodeDecisions decisions() {
        return node.decisions();
    }

    @Override
    public @Nullable HashSecret clusterSecret() {
        NodeCluster cluster = node.clusterOrNull();
        return cluster == null ? null : cluster.secret();
    }

    @Override
    public List<InetAddress> peerAddresses() {
        NodeCluster cluster = node.clusterOrNull();
        return cluster == null ? List.of() : cluster.peerAddresses();
    }

    @Override
    public OutgoingHttp http() {
        return http;
    }

    @Override
    public Workers workers() {
        return node.workers();
    }

    @Override
    public ManagedCertificates certificates() {
        return node.tls().managed();
    }

    @Override
    public List<UnusableFile> unusableFiles() {
        return node.tls().watch().unusableFiles();
    }

    @Override
    public int maxProbes() {
        return maxProbes;
    }

    @Override
    public MeterRegistry metrics() {
        return node.meters();
    }

    @Override
    public LineSink log(AccessLogConfig log) {
        return logs.prepared(log);
    }

    @Override
    public Inheritance inheritance() {
        return node.inheritance();
    }

    @Override
    public <T> List<T> supplied(Class<T> type) {
        return supplied.stream()
                .distinct()
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    @Override
    public <T> List<T> parts(Class<T> type) {
        return parts.stream().filter(type::isInstance).map(type::cast).toList();
    }
}
