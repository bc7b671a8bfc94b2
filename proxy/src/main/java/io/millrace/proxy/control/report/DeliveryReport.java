package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.control.decision.Delivery;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** How far a change had got when its call returned. */
@NullMarked
public record DeliveryReport(
        OverrideScope scope,

        @JsonPropertyDescription("True if it does not apply to the other nodes of this node's cluster, else missing")
        @Nullable
        Boolean thisNodeOnly,

        @JsonPropertyDescription("Whether it is in this node's state directory")
        boolean stored,

        @JsonPropertyDescription("Why it is not stored; missing if it is, or without node.state-dir") @Nullable
        String storeProblem,

        @JsonPropertyDescription("Nodes on which it is in effect, including this one")
        List<String> confirmed,

        @JsonPropertyDescription("Nodes that have not confirmed it")
        List<UnconfirmedNode> unconfirmed,

        @JsonPropertyDescription("Other nodes that apply it but could not store it; missing if there are none")
        @Nullable
        List<UnstoredNode> notStored,

        @JsonPropertyDescription("The endpoints concerned, on each node; missing unless endpoints were overridden")
        @Nullable
        List<TargetReport> nodes) {

    /** A node that could not write a change to its state directory. */
    public record UnstoredNode(String node, String problem) {}

    /** A node that has not confirmed a change. */
    public record UnconfirmedNode(String node, Unconfirmed reason) {}

    /** Why not. An unreachable or slow node gets the change later. */
    public enum Unconfirmed {
        TIMEOUT,
        UNREACHABLE,
        TOO_OLD
    }

    public static DeliveryReport of(Delivery delivery) {
        return of(delivery, null);
    }

    public static DeliveryReport of(Delivery delivery, @Nullable List<TargetReport> nodes) {
        List<String> confirmed = new ArrayList<>();
        List<UnconfirmedNode> unconfirmed = new ArrayList<>();
        delivery.nodes().forEach((node, confirmation) -> {
            switch (confirmation) {
                case CONFIRMED -> confirmed.add(node);
                case PENDING -> unconfirmed.add(new UnconfirmedNode(node, Unconfirmed.TIMEOUT));
                case UNSUPPORTED -> unconfirmed.add(new UnconfirmedNode(node, Unconfirmed.TOO_OLD));
                case UNREACHABLE -> unconfirmed.add(new UnconfirmedNode(node, Unconfirmed.UNREACHABLE));
            }
        });
        List<UnstoredNode> notStored = delivery.peerStoreProblems().entrySet().stream()
                .map(peer -> new UnstoredNode(peer.getKey(), Refused.printable(peer.getValue())))
                .toList();
        return new DeliveryReport(
                delivery.scope(),
                (delivery.inCluster() && delivery.scope() == OverrideScope.NODE) ? Boolean.TRUE : null,
                delivery.stored(),
                delivery.storeProblem(),
                confirmed,
                unconfirmed,
                notStored.isEmpty() ? null : notStored,
                nodes);
    }
}
