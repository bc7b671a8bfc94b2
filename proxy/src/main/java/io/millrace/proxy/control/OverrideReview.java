package io.millrace.proxy.control;

import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A part that warns an operator of what an override has done. Threading: an admin work thread. */
@NullMarked
public interface OverrideReview {

    /** What an override changes. */
    sealed interface Subject {}

    /** One pool, or any for null. */
    record Pools(@Nullable String name) implements Subject {}

    /** The traffic manager's answers. */
    record Dns() implements Subject {}

    /** Notes the state before an override. The result adds the warnings to the response, once the override is made. */
    UnaryOperator<Object> before(Subject subject);

    /** The same for all parts of a node. */
    static Function<Object, Object> before(NodeContext node, Subject subject) {
        Function<Object, Object> all = Function.identity();
        for (OverrideReview review : node.parts(OverrideReview.class)) {
            all = all.andThen(review.before(subject));
        }
        return all;
    }
}
