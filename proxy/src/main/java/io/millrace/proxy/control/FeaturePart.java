package io.millrace.proxy.control;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The running part of a {@link Feature}. The node calls these methods in the order in which they stand here; with each reload
 * again, unless a method says that it is called once.
 *
 * <p>A part may also implement {@link ConfigExtension}, {@link TraceSource}, {@link OverrideReview}, {@link RollbackPart},
 * {@link UpgradePart} or {@link Handover.Steps}.
 */
@NullMarked
public interface FeaturePart extends NodePart<Void> {

    /** The files, besides the core's certificates, to read again when they change. */
    default List<FromFiles> watchedFiles(Config next) {
        return List.of();
    }

    /** The logs to open for it; {@link NodeContext#log} returns them during {@link #prepare}. */
    default List<AccessLogConfig> logs(Config next) {
        return List.of();
    }

    /** Loads what it has stored. Called once, before the node's stored decisions take effect. */
    default void open() {}

    /** Called once, on a node that joins a cluster. */
    default RecoveryPart recovery() {
        return new RecoveryPart() {};
    }

    @Override
    default Prepared<Void> prepare(Config next) throws ConfigChangeException {
        return Prepared.onCommit(() -> {});
    }

    /** Needed only by a part that follows the listeners, routes or pools of the configuration. */
    @Override
    default Prepared<Void> refresh(Config next) throws ConfigChangeException {
        return Prepared.onCommit(() -> {});
    }

    /** A filter that sees every HTTP request before the policies of its route; null for none. */
    default @Nullable RequestFilter firstFilter(Config config) {
        return null;
    }

    /** The same for every response. */
    default @Nullable ResponseFilter firstResponseFilter(Config config) {
        return null;
    }

    /** Adds the endpoints that it has found at run time. See {@link NodeContext#refreshEndpoints}. */
    default List<PoolConfig> withEndpoints(List<PoolConfig> pools) {
        return pools;
    }

    /** Gets the pools before health checks or workers see them; also when their endpoints change without a reload. */
    default void onPools(Config config, Pools pools) {}

    /** Its metrics under the active configuration. A group is registered once, and removed when its key is gone. */
    default Map<Object, Consumer<Registration>> metrics() {
        return Map.of();
    }

    /** Called once, when the first configuration is active. */
    default void onStarted() {}

    /** Why the node must not report ready; null if it may. Threading: any thread. */
    default @Nullable String unreadyReason() {
        return null;
    }

    /** Whether none of these parts has an {@link #unreadyReason}. */
    static boolean allReady(List<FeaturePart> parts) {
        return parts.stream().allMatch(part -> part.unreadyReason() == null);
    }

    /** Why its health checks cannot run, by what they check, such as "address pool east". Threading: any thread. */
    default Map<String, String> blockedChecks() {
        return Map.of();
    }

    /** Called while the health thread and the decisions still work, also after a failed start. */
    @Override
    default void close() {}

    /** Called last, when the workers have ended and nothing more is counted. */
    default void onStopped() {}
}
