package io.millrace.proxy.feature.plugin;

import static java.util.Objects.requireNonNull;

import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call of a filter: on the worker or on the plug-in's threads, then any wait for a stage, all within one timeout.
 *
 * <p>Threading: the request's worker, except for {@link #run} and {@link #complete}.
 */
@NullMarked
final class FilterCall extends Deadline {
    /** The method to call. */
    interface Invocation {
        FilterResult invoke(HttpFilter filter) throws Exception;
    }

    private final PluginInstance instance;
    private final Worker worker;
    private final String route;
    private final HeaderCopy headers;
    private final Invocation invocation;
    private @Nullable FutureTask<?> task;
    private @Nullable Runnable onLateEnd;
    /** How a stage reaches this call. It is cleared at the end, because a stage that never completes keeps it. */
    private volatile @Nullable AtomicReference<@Nullable FilterCall> awaiting;

    private volatile boolean ended;
    private PluginFactory.@Nullable Filter called;
    private @Nullable FilterResult result;
    private @Nullable PluginFailure failure;

    FilterCall(PluginInstance instance, Worker worker, String route, HeaderCopy headers, Invocation invocation) {
        this.instance = instance;
        this.worker = worker;
        this.route = route;
        this.headers = headers;
        this.invocation = invocation;
    }

    /** Returns whether it has ended already. If not, call {@link #await}. */
    boolean start() {
        instance.enter();
        long beganNanos = NanoClock.now();
        if (instance.current() instanceof PluginFactory.Filter filter
                && filter.nonBlocking()
                && !instance.blocking.blocks(beganNanos)) {
            runOnWorker(filter, beganNanos);
        } else {
            task = new FutureTask<>(this::run, true);
            if (!instance.queue.offer(task)) {
                end(null, PluginFailure.busy());
            }
        }
        return ended;
    }

    /** Runs {@code action} on the worker when the call ends, unless it is {@linkplain #abandon abandoned}. */
    void await(Runnable action) {
        onLateEnd = action;
        worker.setDeadline(this, instance.use.timeout().toNanos());
    }

    private void runOnWorker(PluginFactory.Filter filter, long beganNanos) {
        try {
            FilterResult returned = invoke(filter, beganNanos);
            if (returned.pending().isPresent()) {
                complete(returned, null);
            } else {
                end(returned, null);
            }
        } catch (Throwable thrown) {
            end(null, PluginFailure.of(thrown));
        } finally {
            // An interrupt that the filter leaves behind would close the files that this worker sends.
            Thread.interrupted();
        }
    }

    private void run() {
        try {
            complete(invoke((PluginFactory.Filter) instance.get(), NanoClock.now()), null);
        } catch (Throwable thrown) {
            complete(null, thrown);
        }
    }

    private FilterResult invoke(PluginFactory.Filter filter, long beganNanos) throws Exception {
        called = filter;
        FilterResult returned;
        long endNanos;
        try {
            returned = PluginThreads.callWith(instance.factory.loader(), () -> invocation.invoke(filter.code()));
        } finally {
            endNanos = NanoClock.now();
            if (filter.nonBlocking()) {
                instance.blocking.onCall(beganNanos, endNanos);
            }
        }
        if (endNanos - beganNanos > instance.use.timeout().toNanos()) {
            throw PluginFailure.timeout(instance.use.timeout());
        }
        return requireNonNull(returned, "onRequest returned null");
    }

    /** Follows a stage, or takes the outcome to the worker. Threading: any thread. */
    private void complete(@Nullable FilterResult returned, @Nullable Throwable thrown) {
        if (returned != null && returned.pending().isPresent()) {
            AtomicReference<@Nullable FilterCall> reference = new AtomicReference<>(this);
            awaiting = reference;
            if (!ended) {
                returned.pending()
                        .orElseThrow()
                        .whenComplete((next, error) ->
                                Optional.ofNullable(reference.get()).ifPresent(call -> call.complete(next, error)));
            }
            return;
        }
        headers.freeze();
        PluginFailure failed = returned != null
                ? null
                : PluginFailure.of(thrown != null ? thrown : new NullPointerException("the stage completed with null"));
        try {
            worker.execute(() -> end(returned, failed));
        } catch (RejectedExecutionException stopped) {
            // The request has ended with its worker.
        }
    }

    @Override
    protected void onDeadline() {
        if (task != null && !instance.queue.remove(task)) {
            task.cancel(true);
        }
        end(null, PluginFailure.timeout(instance.use.timeout()));
    }

    /** The request is over. Code that runs keeps its time: an interrupt could close a connection that it shares. */
    void abandon() {
        onLateEnd = null;
        if (task == null || task.isDone() || (!ended && instance.queue.remove(task))) {
            end(null, null);
        }
    }

    private void end(@Nullable FilterResult returned, @Nullable PluginFailure failed) {
        if (ended) {
            return;
        }
        ended = true;
        result = returned;
        failure = failed;
        headers.freeze();
        worker.cancelDeadline(this);
        Optional.ofNullable(awaiting).ifPresent(reference -> reference.set(null));
        instance.leave();
        if (failed != null) {
            instance.stats.onFailure("route " + route, failed);
        }
        if (onLateEnd != null) {
            onLateEnd.run();
        }
    }

    boolean succeeded() {
        return result != null;
    }

    /** The filter that a successful call has reached. */
    PluginFactory.Filter filter() {
        return requireNonNull(called);
    }

    /** The outcome of a call that has ended. A failure is counted already. */
    FilterResult result() throws PluginFailure {
        if (failure != null) {
            throw failure;
        }
        return requireNonNull(result);
    }
}
