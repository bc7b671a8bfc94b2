package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The endpoints of one version of a pool by position, with what picks read of them. The next version copies the arrays,
 * and reads only the endpoints that have changed.
 *
 * <p>Threading: immutable. Callers must not change the arrays.
 */
@NullMarked
final class EndpointTable {

    static final EndpointTable NONE = new EndpointTable();

    final List<Endpoint> inOrder;
    final Endpoint[] endpoints;
    final int[] tiers;

    /** So that a pick need not fetch the endpoints that it only considers. */
    final PassOver[] passOvers;

    final Traffic[] traffic;

    private final int[] hashes;

    /** Positions, counted from 1, by open addressing over {@link #hashes}. It is never more than half full. */
    private final int[] slots;

    private EndpointTable() {
        inOrder = List.of();
        endpoints = new Endpoint[0];
        tiers = new int[0];
        passOvers = new PassOver[0];
        traffic = new Traffic[0];
        hashes = new int[0];
        slots = new int[1];
    }

    /** The table that follows {@code before}. Both lists are parallel to the new side of {@code diff}. */
    EndpointTable(EndpointTable before, ListDiff diff, List<Endpoint> next, List<MemberPlan> plans) {
        inOrder = next;
        endpoints = diff.carry(before.endpoints, next::get);
        tiers = diff.carryInts(before.tiers, place -> plans.get(place).tier());
        passOvers = diff.carry(before.passOvers, place -> next.get(place).passOver());
        traffic = diff.carry(before.traffic, place -> next.get(place).traffic());
        hashes = diff.carryInts(before.hashes, place -> next.get(place).hashCode());
        slots = new int[Integer.highestOneBit(Math.max(1, endpoints.length)) * 4];
        for (int place = 0; place < endpoints.length; place++) {
            int slot = slot(endpoints[place], hashes[place]);
            slots[slot] = slots[slot] == 0 ? place + 1 : slots[slot];
        }
    }

    /** The position of an endpoint; -1 if it is not here. */
    int find(Endpoint endpoint) {
        return slots[slot(endpoint, Objects.hashCode(endpoint))] - 1;
    }

    @SuppressWarnings("ReferenceEquality") // An endpoint is its object, and this reads none.
    private int slot(Endpoint endpoint, int hash) {
        int mask = slots.length - 1;
        int slot = hash & mask;
        while (slots[slot] != 0 && endpoints[slots[slot] - 1] != endpoint) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }
}
