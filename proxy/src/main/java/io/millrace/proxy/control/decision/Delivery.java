package io.millrace.proxy.control.decision;

import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.SortedMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How far a change has got. It is in effect on this node in any case.
 *
 * @param inCluster whether this node belongs to a cluster
 * @param stored whether it is in the state directory
 * @param storeProblem why not, if there is a state directory
 * @param nodes all nodes that it is meant for, including this one
 * @param peerStoreProblems why other nodes that have confirmed it could not store it
 */
@NullMarked
public record Delivery(
        OverrideScope scope,
        boolean inCluster,
        boolean stored,
        @Nullable String storeProblem,
        SortedMap<String, Confirmation> nodes,
        SortedMap<String, String> peerStoreProblems) {}
