package io.millrace.proxy.control.admin;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What waits to be done of one kind, and what all of it may cost. Equal things are done once, for all who wait for them.
 *
 * <p>Threading: that of {@link Work}'s loop.
 */
final class Lane {

    private final Map<Object, Task> waiting = new LinkedHashMap<>();
    private final Budget budget;
    private boolean resting;

    /**
     * Something to be done.
     *
     * @param askers who are given what comes of it
     * @param sinceNanos when the last of them came
     */
    record Task(Supplier<Answer> action, List<Consumer<Answer>> askers, long sinceNanos) {

        private Task joinedBy(Task later) {
            askers.addAll(later.askers());
            return new Task(action, askers, later.sinceNanos());
        }

        void answer(Answer answer) {
            askers.forEach(asker -> asker.accept(answer));
        }
    }

    Lane(Budget budget) {
        this.budget = budget;
    }

    /** @param what equal for those that {@code action} answers alike */
    void add(Object what, Supplier<Answer> action, Consumer<Answer> then, long nowNanos) {
        waiting.merge(what, new Task(action, new ArrayList<>(List.of(then)), nowNanos), Task::joinedBy);
    }

    /** Whether there is something that may be done now. */
    boolean isReady() {
        return !resting && !waiting.isEmpty();
    }

    /** Takes out what came first. */
    Task next() {
        Iterator<Task> tasks = waiting.values().iterator();
        Task first = tasks.next();
        tasks.remove();
        return first;
    }

    /** Pays for what was done, and returns how long {@link #rested()} has to wait; nothing is ready before. */
    long spend(long spentNanos, long nowNanos) {
        long pauseNanos = budget.spend(spentNanos, nowNanos);
        resting = pauseNanos > 0;
        return pauseNanos;
    }

    void rested() {
        resting = false;
    }
}
