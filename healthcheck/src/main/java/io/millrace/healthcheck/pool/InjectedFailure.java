package io.millrace.healthcheck.pool;

import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The members that a drill takes out of their pools. They get no new traffic, as if they were DOWN, but keep their
 * connections and their real health.
 *
 * @param drill its name, which marks the events that it causes
 * @param byProbes whether a member stays in until {@code fall} of its probes have been counted as failed
 * @param rehearsal false for a real incident. In a rehearsal a request may still use these members after all others
 *     have failed it, and the survivors are checked at their fast interval
 * @param forced whether the operator accepts that a pool has nothing left from the start
 * @param targets takes a pool's name and a member. It is asked on the health loop whenever plans are applied
 * @param onRealFailure gets a description when a member that carries the traffic of an affected pool really fails, or
 *     none is left. It runs on the health loop and must not block
 */
@NullMarked
public record InjectedFailure(
        String drill,
        boolean byProbes,
        boolean rehearsal,
        boolean forced,
        BiPredicate<String, MemberPlan> targets,
        Consumer<String> onRealFailure) {}
