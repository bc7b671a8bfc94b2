package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.LimitsConfig;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.Transport;
import io.millrace.proxy.config.WarmUpMode;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.DirectoryOrOff;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** The keys of {@code node} and {@code limits}. */
final class NodeSpec {
    private static final Key<String> NAME =
            Key.optional("name", Scalars.name("a node"), "host name", "Node name, used in logs and metrics");
    static final Key<String> ZONE = Key.optional("zone", Scalars.name("a zone"), "none", "Zone that this node runs in");
    private static final Key<Integer> WORKERS = Key.withDefault(
            "workers",
            Scalars.autoOrWhole(1, 256),
            "auto",
            "Number of event loop threads; auto is one per processor, at most one per 4 MiB of heap");
    static final Key<Transport> TRANSPORT = Key.withDefault(
            "transport",
            Scalars.oneOf(Transport.class, transport -> transport.name().toLowerCase(Locale.ROOT)),
            "auto",
            "I/O transport; auto uses epoll and falls back to nio. io_uring is experimental and can hang on stop"
                    + " before Linux 5.19");
    private static final Key<Duration> SHUTDOWN_DELAY = Key.withDefault(
            "shutdown-delay",
            Scalars.duration("0s", "1h"),
            "0s",
            "How long to keep serving after SIGTERM while /ready fails, so that traffic can move away");
    private static final Key<Duration> SHUTDOWN_GRACE = Key.withDefault(
            "shutdown-grace",
            Scalars.duration("0s", "24h"),
            "30s",
            "Graceful shutdown timeout: how long active requests and connections may run after shutdown-delay");
    private static final Key<Long> MEMORY_BUDGET = Key.withDefault(
            "memory-budget",
            Scalars.autoOrSize("1MiB", "1024GiB"),
            "auto",
            "Maximum memory held for clients and backends; auto is up to half of the heap limit");
    private static final Key<Boolean> PRIORITIZE_TRAFFIC = Key.withDefault(
            "prioritize-traffic",
            Scalars.bool(),
            "false",
            "Lower the CPU priority of the admin API and JIT compiler threads on Linux, if admin or cluster is set."
                    + " A change needs millrace upgrade or a restart");
    private static final Key<Boolean> BATCH_EVENTS = Key.withDefault(
            "batch-events",
            Scalars.bool(),
            "false",
            "Let a worker with over 20,000 socket events a second handle them in batches. This saves CPU time"
                    + " and adds latency. Only with epoll");
    private static final Key<WarmUpMode> WARM_UP = Key.withDefault(
            "warm-up",
            Scalars.oneOf(WarmUpMode.class),
            "auto",
            "Send sample traffic within the process for up to 30 s, so that it takes a sudden load at full speed; auto is"
                    + " on with cluster, ha or kubernetes, and in the upgrade of a busy node. Always off when embedded");
    private static final Key<FileRef> STATE_DIR = Key.optional(
            "state-dir",
            new DirectoryOrOff(),
            "$" + NodeConfig.STATE_DIR_VARIABLE
                    + ", else for millrace run a directory for the file below $XDG_STATE_HOME or ~/.local/state",
            "Directory in which overrides, failback holds and ACME certificates survive a restart. A change needs"
                    + " millrace upgrade or a restart");
    private static final Key<FileRef> COOKIE_SECRET_FILE = Key.optional(
            "cookie-secret-file",
            new FileType(),
            "a generated secret, kept in node.state-dir and shared in a cluster",
            "The secret-file of every sticky cookie that has none of its own");
    private static final Key<Integer> CONNECTIONS = Key.withDefault(
            "connections",
            Scalars.autoOrWhole(1, ConfigSpec.MAX_CONNECTIONS),
            "auto",
            "Maximum client connections across all listeners; auto derives it from the file descriptor limit");

    static final Section SECTION = new Section(List.of(
            NAME,
            ZONE,
            WORKERS,
            TRANSPORT,
            SHUTDOWN_DELAY,
            SHUTDOWN_GRACE,
            MEMORY_BUDGET,
            PRIORITIZE_TRAFFIC,
            BATCH_EVENTS,
            WARM_UP,
            STATE_DIR,
            COOKIE_SECRET_FILE));
    static final Section LIMITS = new Section(List.of(CONNECTIONS));

    private NodeSpec() {}

    static NodeConfig node(Values node) {
        String name = node.of(NAME);
        return new NodeConfig(
                name == null ? HostName.ofThisMachine() : name,
                node.of(ZONE),
                node.of(WORKERS),
                node.of(TRANSPORT),
                node.of(SHUTDOWN_DELAY),
                node.of(SHUTDOWN_GRACE),
                node.of(MEMORY_BUDGET),
                node.of(PRIORITIZE_TRAFFIC),
                stateDirOrNull(node),
                stateDirOff(node),
                node.of(BATCH_EVENTS),
                node.of(COOKIE_SECRET_FILE),
                node.of(WARM_UP));
    }

    static boolean stateDirOff(Values node) {
        return node.says(STATE_DIR) && node.of(STATE_DIR) == null;
    }

    static Path stateDirOrNull(Values node) {
        if (node.says(STATE_DIR)) {
            FileRef directory = node.of(STATE_DIR);
            return directory == null ? null : directory.path();
        }
        String packaged = System.getenv(NodeConfig.STATE_DIR_VARIABLE);
        return packaged == null || packaged.isEmpty() ? null : Path.of(packaged);
    }

    static LimitsConfig limits(Values limits) {
        return new LimitsConfig(limits.of(CONNECTIONS));
    }
}
