package io.millrace.proxy.decision;

import io.millrace.sessionsync.shared.NodeReports;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/** The {@link NodeCondition} of this node and those of the peers that it hears. Threading: any thread. */
@NullMarked
public final class NodeConditions {

    private static final int TOPIC = 3;

    private final NodeReports reports;
    private final AtomicBoolean queued = new AtomicBoolean();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile NodeCondition own = NodeCondition.STARTING;
    private volatile SortedMap<String, NodeCondition> current = new TreeMap<>();

    public NodeConditions(Decisions decisions) {
        this.reports = decisions.shared().reports();
        decisions.onReports(topic -> {
            if (topic == TOPIC) {
                decisions.executeOnce(queued, this::read);
            }
        });
        publish(own);
    }

    /** By node name. Nodes of older releases send none. */
    public SortedMap<String, NodeCondition> current() {
        return current;
    }

    public NodeCondition own() {
        return own;
    }

    /** Adds a listener for changes of {@link #current}. It runs under the lock of the decisions. */
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    public void publish(NodeCondition next) {
        own = next;
        reports.publish(TOPIC, next.encode());
    }

    private void read() {
        SortedMap<String, NodeCondition> next = new TreeMap<>();
        reports.current(TOPIC).forEach((node, bytes) -> {
            NodeCondition report = NodeCondition.decode(bytes);
            if (report != null) {
                next.put(node, report);
            }
        });
        current = Collections.unmodifiableSortedMap(next);
        listeners.forEach(Runnable::run);
    }
}
