package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.sessionsync.engine.EngineState;
import io.millrace.sessionsync.replicate.ReplicaState;
import io.millrace.sessionsync.replicate.ReplicaState.PeerState;
import java.util.function.ToLongFunction;

/** The cluster and its replication as meters. Only {@link LinkMetrics} name peers. */
public final class ClusterMeters {

    private final NodeCluster cluster;

    public ClusterMeters(NodeCluster cluster) {
        this.cluster = cluster;
    }

    public void add(Registration meters) {
        gauge(
                meters,
                "members",
                "Nodes reachable directly or through relays, this one included; 0 until it has joined",
                of -> of.engine().members().size());
        gauge(
                meters,
                "ready",
                "1 if the initial session sync has completed or timed out, else 0",
                of -> of.state().ready() ? 1 : 0);
        gauge(
                meters,
                "peers.ready",
                "Other nodes that report ready",
                of -> of.state().peers().stream().filter(PeerState::ready).count());
        gauge(
                meters,
                "lag",
                "Changes that the slowest peer has not acknowledged",
                of -> of.state().peers().stream()
                        .mapToLong(PeerState::lag)
                        .max()
                        .orElse(0));
        gauge(
                meters,
                "queued.bytes",
                "Bytes in the incoming and outgoing replication queues",
                of -> of.engine().queuedBytes());
        LinkMetrics.add(meters, cluster);
        addEngine(meters);
        addReplication(meters);
    }

    private void addEngine(Registration meters) {
        engine(meters, "views", "Cluster membership changes", EngineState::views);
        engine(meters, "sent.frames", "Frames sent to other nodes", EngineState::framesSent);
        engine(
                meters,
                "sent.bytes",
                "Bytes sent to other nodes, excluding TLS and TCP overhead",
                EngineState::bytesSent);
        engine(meters, "received.frames", "Frames received from other nodes", EngineState::framesReceived);
        engine(
                meters,
                "received.bytes",
                "Bytes received from other nodes, excluding TLS and TCP overhead",
                EngineState::bytesReceived);
        engine(
                meters,
                "refused.frames",
                "Outgoing frames refused because the queue was full; they are resent",
                EngineState::framesRefused);
        engine(
                meters,
                "dropped.frames",
                "Incoming frames dropped because the queue was full; they are resent",
                EngineState::framesDropped);
        engine(
                meters,
                "strangers.refused",
                "Cluster connections rejected for lack of a valid certificate, or without TLS for their user",
                EngineState::strangersRefused);
        engine(meters, "failures", "Internal errors in replication; each is a bug", EngineState::failures);
        engine(
                meters,
                "unread.messages",
                "Cluster messages that were malformed or of an unexpected type",
                EngineState::messagesRefused);
    }

    private void addReplication(Registration meters) {
        replica(
                meters,
                "received.entries",
                "Sessions received, including those already known",
                ReplicaState::entriesReceived);
        replica(meters, "unread.entries", "Malformed sessions received", ReplicaState::entriesRefused);
        replica(
                meters,
                "ahead.entries",
                "Sessions rejected for being more than an hour ahead of this node's clock",
                ReplicaState::entriesAhead);
        replica(
                meters,
                "skipped.entries",
                "Sessions skipped because this node does not have their table",
                ReplicaState::entriesSkipped);
        replica(
                meters,
                "unread.frames",
                "Frames that were malformed, of another version, or from before a node's restart",
                ReplicaState::framesRefused);
        replica(
                meters,
                "repeated.frames",
                "Duplicate, replayed or unrequested frames ignored",
                ReplicaState::framesRepeated);
        replica(
                meters,
                "skipped.records",
                "Records skipped because they need a newer version",
                ReplicaState::recordsSkipped);
        replica(
                meters,
                "overruns",
                "Times a peer fell behind the replication log and had to compare tables",
                ReplicaState::overruns);
        replica(meters, "comparisons", "Session table comparisons completed", ReplicaState::comparisons);
        replica(
                meters,
                "comparisons.failed",
                "Session table comparisons that did not complete",
                ReplicaState::comparisonsFailed);
    }

    private void gauge(Registration meters, String name, String meaning, ToLongFunction<NodeCluster> value) {
        meters.gauge("millrace.cluster." + name, meaning, Tags.empty(), cluster, value::applyAsLong);
    }

    private void engine(Registration meters, String name, String meaning, ToLongFunction<EngineState> value) {
        meters.counter(
                "millrace.cluster." + name, meaning, Tags.empty(), cluster, of -> value.applyAsLong(of.engine()));
    }

    private void replica(Registration meters, String name, String meaning, ToLongFunction<ReplicaState> value) {
        meters.counter("millrace.cluster." + name, meaning, Tags.empty(), cluster, of -> value.applyAsLong(of.state()));
    }
}
