package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.ConfigExtension;
import io.millrace.proxy.control.NodePart;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * One start, reload or refresh, as a transaction over the parts of a node. Closing it without a commit is the rollback.
 *
 * <p>Threading: one thread.
 */
@NullMarked
final class ConfigChange implements AutoCloseable {

    private final Config file;
    private final boolean refresh;
    private Config next;
    private final Deque<NodePart.Prepared<?>> pending = new ArrayDeque<>();

    ConfigChange(Config file, boolean refresh) {
        this.file = file;
        this.refresh = refresh;
        this.next = file;
    }

    Config file() {
        return file;
    }

    boolean isRefresh() {
        return refresh;
    }

    Config next() {
        return next;
    }

    /** Lets the extensions add to the configuration. Comes before any part prepares. */
    void extend(List<ConfigExtension> extensions) throws ConfigChangeException {
        for (ConfigExtension extension : extensions) {
            NodePart.Prepared<Config> prepared = extension.extend(next);
            pending.addLast(prepared);
            next = Objects.requireNonNull(prepared.value());
        }
    }

    void add(NodePart<?> part) throws ConfigChangeException {
        pending.addLast(refresh ? part.refresh(next) : part.prepare(next));
    }

    /** Adds a part whose value other parts need. */
    <T> T prepare(NodePart<T> part) throws ConfigChangeException {
        NodePart.Prepared<T> prepared = refresh ? part.refresh(next) : part.prepare(next);
        pending.addLast(prepared);
        return Objects.requireNonNull(prepared.value());
    }

    /** Commits the parts in the order in which they were prepared. */
    void commit() {
        while (!pending.isEmpty()) {
            pending.removeFirst().commit().run();
        }
    }

    /** Aborts the uncommitted parts, in reverse order. */
    @Override
    public void close() {
        while (!pending.isEmpty()) {
            pending.removeLast().abort().run();
        }
    }
}
