package io.millrace.proxy.feature.policy.buffering;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.traffic.spool.SpoolDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Owns the node's {@link SpoolDisk}. It outlasts reloads, as the bodies in it do. */
@NullMarked
final class BufferingPart implements FeaturePart {
    private static final int THREADS = Math.max(4, Runtime.getRuntime().availableProcessors() / 2);

    private final ThreadPoolExecutor threads = OnDemandThread.pool("millrace-buffering", THREADS, Integer.MAX_VALUE);
    private final NodeContext node;
    private volatile boolean configured;

    final SpoolDisk disk = new SpoolDisk(threads, NanoClock::now, Descriptors.limit() / 4);

    BufferingPart(NodeContext node) {
        this.node = node;
        // A task that outlasts the workers still has its file to close.
        threads.setRejectedExecutionHandler((task, stopped) -> task.run());
    }

    boolean configured() {
        return configured;
    }

    @Override
    public Prepared<Void> refresh(Config next) {
        return configured ? Prepared.onCommit(() -> {}) : prepare(next);
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        BufferingFeature.Storage storage = next.find(BufferingFeature.Storage.class);
        if (storage == null || BufferingSpec.routes(next) == 0) {
            return Prepared.onCommit(() -> configured = false);
        }
        Path directory = storage.directory() == null ? defaultDirectory() : storage.directory();
        return Prepared.onCommit(() -> {
            disk.configure(directory, storage.quotaBytes());
            configured = true;
        });
    }

    /** The JVM's own temporary directory comes last, because it is often in memory. */
    private Path defaultDirectory() {
        // A supplied state directory is the default one, in a home that may be small or remote.
        StateDirectory state = node.supplied(StateDirectory.class).isEmpty() ? node.store() : null;
        Path scratch = state == null ? null : state.scratchDirectory();
        if (scratch != null) {
            return scratch;
        }
        Path onDisk = Path.of("/var/tmp");
        return Files.isWritable(onDisk) ? onDisk : Path.of(System.getProperty("java.io.tmpdir"));
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return configured ? Map.of(disk, this::register) : Map.of();
    }

    private void register(Registration metrics) {
        metrics.gauge(
                "millrace.buffering.files", "Buffered bodies that have a file", Tags.empty(), disk, SpoolDisk::files);
        metrics.gauge(
                "millrace.buffering.disk.bytes",
                "Disk space reserved for buffered bodies",
                Tags.empty(),
                disk,
                SpoolDisk::usedBytes);
        metrics.gauge(
                "millrace.buffering.quota.bytes",
                "Limit on disk space for buffered bodies",
                Tags.empty(),
                disk,
                SpoolDisk::quotaBytes);
    }

    @Override
    public void onStopped() {
        threads.shutdown();
    }
}
