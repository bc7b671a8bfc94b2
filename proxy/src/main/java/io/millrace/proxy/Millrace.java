package io.millrace.proxy;

import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.HttpFilter;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.control.BorrowedFilter;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.LibraryVersions;
import io.millrace.proxy.control.client.Problems;
import io.millrace.proxy.control.report.InForce.BoundListener;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.socket.NettyInternals;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.node.admin.RunningNode;
import io.millrace.proxy.node.metrics.MetricMirror;
import io.millrace.proxy.node.reload.UndoneReload;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A whole Millrace node inside another program.
 *
 * <pre>{@code
 * try (var millrace = Millrace.builder().yaml(text).start()) {
 *     InetSocketAddress address = millrace.address("web");
 *     millrace.reload(otherText);
 * }
 * }</pre>
 *
 * <p>It logs through SLF4J, handles no signals and cannot be upgraded. It keeps the JVM alive until it is closed.
 *
 * <p>Threading: any thread, but a filter or an endpoint source must not reload or close its own node.
 */
@NullMarked
public final class Millrace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Millrace.class);
    private static final String TEXT_NAME = "(text)";
    private static final Duration THREADS_END = Duration.ofSeconds(3);

    private final ThreadScope threads = ThreadScope.current();
    private final RunningNode running;
    private final @Nullable Path file;
    private final @Nullable MetricMirror mirror;
    private final Object lifeCycle = new Object();
    private volatile boolean closed;

    private Millrace(RunningNode running, @Nullable Path file, @Nullable MeterRegistry registry) {
        this.running = running;
        this.file = file;
        try {
            mirror = registry == null
                    ? null
                    : MetricMirror.start(
                            running.node().context(), running.node().meters(), registry);
        } catch (RuntimeException | Error failure) {
            stop();
            throw failure;
        }
    }

    /** Returns a builder without a configuration. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns the first IP address that a listener has bound, with the chosen port in place of port 0.
     *
     * @throws IllegalArgumentException if there is no such listener, or it has bound no IP address
     * @throws IllegalStateException if the node is closed
     */
    public InetSocketAddress address(String listener) {
        requireOpen();
        List<BoundListener> all = running.node().inForce().listeners();
        BoundListener found = all.stream()
                .filter(each -> each.config().name().equals(listener))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no listener \"%s\" (expected: one of %s)"
                        .formatted(
                                listener,
                                all.stream().map(each -> each.config().name()).toList())));
        return found.addresses().stream()
                .filter(address -> !UnixAddress.isUnix(address))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("listener " + listener + " has bound no IP address"));
    }

    /**
     * Returns the address of the admin API, with the chosen port in place of port 0.
     *
     * @throws IllegalStateException if the configuration has no {@code admin} section, or the node is closed
     */
    public InetSocketAddress adminAddress() {
        requireOpen();
        InetSocketAddress address = running.admin().address();
        if (address == null) {
            throw new IllegalStateException("no admin API (expected: admin: { bind: \"127.0.0.1:0\" })");
        }
        return address;
    }

    /**
     * Applies another configuration, and returns when it is active. A reload guard may still revert it. Relative paths
     * start in the same directory as before, and no file is written.
     *
     * @throws MillraceException if it cannot be applied; the old configuration keeps running
     * @throws IllegalStateException if the node is closed
     */
    public void reload(String yaml) {
        String name = file == null ? TEXT_NAME : file.resolveSibling(TEXT_NAME).toString();
        apply(name, () -> ConfigReader.read(name, yaml));
    }

    /**
     * Reads the configuration file again, and applies it as {@link #reload(String)} does.
     *
     * @throws MillraceException if it cannot be applied, or the node was started from text
     * @throws IllegalStateException if the node is closed
     */
    public void reload() {
        apply(Objects.toString(file, TEXT_NAME), running.reloads()::readFile);
    }

    private void apply(String name, Supplier<ConfigReader.Result> read) {
        synchronized (lifeCycle) {
            requireOpen();
            threads.run(() -> {
                try {
                    running.reloads().reloadOrThrow(read.get());
                } catch (LinkageError wrongLibrary) {
                    throw MillraceException.of(name, wrongLibrary);
                } catch (ConfigChangeException refused) {
                    throw MillraceException.of(name, refused);
                }
            });
            if (mirror != null) {
                mirror.update();
            }
        }
    }

    /**
     * Returns the node's own registry, for reading. It holds what {@code /metrics} shows.
     *
     * @throws IllegalStateException if the node is closed
     */
    public MeterRegistry metrics() {
        requireOpen();
        return running.node().meters();
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the node is closed");
        }
    }

    /**
     * Shuts the node down gracefully, as {@code node.shutdown-delay} and {@code node.shutdown-grace} say, and returns
     * when its threads have ended. An interrupt ends the open connections at once.
     * Further calls only wait for the first.
     */
    @Override
    public void close() {
        synchronized (lifeCycle) {
            if (closed) {
                return;
            }
            try {
                threads.run(this::stop);
            } finally {
                closed = true;
                awaitEnd(threads);
            }
        }
    }

    private void stop() {
        try (running;
                mirror) {
            running.shutDown();
        }
    }

    private static void awaitEnd(ThreadScope threads) {
        List<String> left = threads.awaitEnd(THREADS_END, NanoClock::now);
        if (!left.isEmpty()) {
            LOG.warn("the node has stopped, but these threads still run: {}", left);
        }
    }

    /** The settings of a node. Threading: one thread at a time. */
    public static final class Builder {
        private final List<Object> supplied = new ArrayList<>();
        private @Nullable String yaml;
        private @Nullable Path file;
        private @Nullable MeterRegistry registry;

        private Builder() {}

        /** Uses this configuration in place of any earlier one. Its relative paths start in the working directory. */
        public Builder yaml(String text) {
            yaml = Objects.requireNonNull(text, "text");
            file = null;
            return this;
        }

        /** Uses the configuration in this file in place of any earlier one. */
        public Builder file(Path path) {
            file = Objects.requireNonNull(path, "path");
            yaml = null;
            return this;
        }

        /** Offers filters to the {@code filters} of the configuration. The node closes each one that it has created. */
        public Builder filter(FilterFactory factory) {
            supplied.add(Objects.requireNonNull(factory, "factory"));
            return this;
        }

        /** Offers one filter without settings under a name. The caller owns it: the node never closes it. */
        public Builder filter(String name, HttpFilter filter) {
            return filter(
                    new BorrowedFilter(Objects.requireNonNull(name, "name"), Objects.requireNonNull(filter, "filter")));
        }

        /** Offers endpoint sources to {@code discovery.plugin}. The node closes each one that it has created. */
        public Builder source(EndpointSourceFactory factory) {
            supplied.add(Objects.requireNonNull(factory, "factory"));
            return this;
        }

        /**
         * Also reports the metrics to this registry, with the tag {@code millrace.node}. Closing the node removes them
         * and leaves the registry open.
         */
        public Builder registry(MeterRegistry registry) {
            this.registry = Objects.requireNonNull(registry, "registry");
            return this;
        }

        /**
         * Starts a new node, and returns when it accepts clients.
         *
         * @throws MillraceException if it cannot start; nothing is left running
         * @throws IllegalStateException if no configuration was given
         */
        public Millrace start() {
            String name = Objects.toString(file, TEXT_NAME);
            try {
                checkLibraries();
                return readAndStart();
            } catch (ConfigChangeException refused) {
                throw MillraceException.of(name, refused);
            } catch (LinkageError wrongLibrary) {
                throw MillraceException.of(name, wrongLibrary);
            }
        }

        private static void checkLibraries() throws ConfigChangeException {
            LibraryVersions libraries = LibraryVersions.read();
            libraries.require(LibraryVersions.Family.NETTY, "io.netty.channel.SingleThreadIoEventLoop");
            NettyInternals.link();
            if (!libraries.differences().isEmpty()) {
                // With annotations that are too old, Jackson would otherwise fail at the first admin request.
                var unused = JsonMappers.SHARED.writeValueAsBytes(List.of());
                LOG.warn("Millrace was tested with other versions of these libraries: {}", libraries.differences());
            }
        }

        private Millrace readAndStart() {
            ConfigReader.Valid read = read();
            read.warnings().forEach(warning -> LOG.warn("{}", warning));
            LOG.info("starting an embedded node: it handles no signals, and millrace upgrade cannot replace it");
            ThreadScope threads = new ThreadScope();
            try {
                return threads.call(() -> start(read));
            } catch (RuntimeException | Error failure) {
                awaitEnd(threads);
                throw failure;
            }
        }

        private Millrace start(ConfigReader.Valid read) {
            try {
                return new Millrace(RunningNode.start(file, read, Inheritance.none(), supplied), file, registry);
            } catch (NodeStartException refused) {
                throw MillraceException.of(read.text().file(), refused);
            } catch (RuntimeException unexpected) {
                MillraceException failure = new MillraceException(read.text().file(), "cannot start: " + unexpected);
                failure.initCause(unexpected);
                throw failure;
            }
        }

        private ConfigReader.Valid read() {
            if (yaml == null && file == null) {
                throw new IllegalStateException("no configuration (expected: a call of yaml or file)");
            }
            ConfigReader.Result result = yaml == null
                    ? UndoneReload.choose(Objects.requireNonNull(file), ConfigReader.readFile(file), null)
                    : ConfigReader.read(TEXT_NAME, yaml);
            if (result instanceof ConfigReader.Valid valid) {
                return valid;
            }
            throw new MillraceException(Problems.of((ConfigReader.Invalid) result));
        }
    }
}
