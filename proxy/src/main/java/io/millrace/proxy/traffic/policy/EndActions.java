package io.millrace.proxy.traffic.policy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * The actions that run when a request ends, each with its argument. Reused, so that adding one allocates nothing.
 *
 * <p>Threading: the worker of the client's connection. Limits: two for each filter of the request's plan.
 */
@NullMarked
final class EndActions {
    private final List<LongConsumer> actions = new ArrayList<>(1);
    private long[] arguments = new long[1];

    void add(LongConsumer action, long argument) {
        if (actions.size() == arguments.length) {
            arguments = Arrays.copyOf(arguments, 2 * arguments.length);
        }
        arguments[actions.size()] = argument;
        actions.add(action);
    }

    /** Runs and removes them. */
    void run() {
        for (int i = actions.size() - 1; i >= 0; i--) {
            actions.remove(i).accept(arguments[i]);
        }
    }
}
