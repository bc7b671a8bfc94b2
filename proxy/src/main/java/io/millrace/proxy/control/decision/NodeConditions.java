package io.millrace.proxy.control.decision;

import io.millrace.sessionsync.shared.NodeReports;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The {@link NodeCondition} of this node and those of the peers that it hears. Threading: any thread. */
@NullMarked
public final class NodeConditions {

    private static final ReportTopic TOPIC = new ReportTopic(3);

    private final NodeReports reports;
    private final PeerPresence presence;
    private final AtomicBoolean queued = new AtomicBoolean();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    private volatile NodeCondition own = NodeCondition.STARTING;
    private volatile SortedMap<String, NodeCondition> current = new TreeMap<>();

    public NodeConditions(Decisions decisions) {
        this.reports = decisions.shared().reports();
        this.presence = new PeerPresence(decisions);
        decisions.onReports(TOPIC, () -> decisions.executeOnce(queued, this::read));
        publish(own);
    }

    /** By node name. */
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
        TOPIC.publish(reports, next.encode());
    }

    public PeerPresence presence() {
        return presence;
    }

    /** Whether a settled peer does not have a hold of this node. */
    public boolean anyContradicts(Predicate<NodeCondition> lacksHold) {
        return current.values().stream().anyMatch(peer -> peer.settled() && lacksHold.test(peer));
    }

    private void read() {
        presence.update();
        SortedMap<String, NodeCondition> next = new TreeMap<>();
        TOPIC.current(reports).forEach((node, bytes) -> {
            NodeCondition report = NodeCondition.decode(bytes);
            if (report != null) {
                next.put(node, report);
            }
        });
        current = Collections.unmodifiableSortedMap(next);
        listeners.forEach(Runnable::run);
    }
}
