package io.millrace.healthcheck.thread;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one embedded or sample node, so that its close can wait for them and for no others. An executor belongs to the
 * scope in which it was created, and its threads run in that scope. Outside any scope nothing is recorded.
 *
 * <p>Threading: any thread. Why not a {@code ThreadGroup}: it would include the threads that the host's code starts.
 */
@NullMarked
public final class ThreadScope {
    private static final ThreadLocal<@Nullable ThreadScope> CURRENT = new ThreadLocal<>();
    private static final ThreadScope PROCESS = new ThreadScope();

    private final Set<Thread> threads = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private final Map<Object, ThreadPoolExecutor> sharedPools = new ConcurrentHashMap<>();
    private final ThreadGroup group = Thread.currentThread().getThreadGroup();
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();

    /** A new thread inherits the context class loader, so this one marks the threads of a library. */
    private final ClassLoader marker = new ClassLoader(loader) {};

    private boolean logged = true;

    /** Work that can fail. */
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    /** A scope for a node whose traffic is not real, in a process that Millrace owns. Its log lines are dropped. */
    public static ThreadScope unlogged() {
        ThreadScope scope = new ThreadScope();
        scope.logged = false;
        return scope;
    }

    /** For work that a process does only once, whichever node needs it first. Its log lines are never dropped. */
    public static ThreadScope process() {
        return PROCESS;
    }

    public boolean logged() {
        return logged;
    }

    /** The scope of the calling thread, or else that of the whole process. */
    public static ThreadScope current() {
        return Objects.requireNonNullElse(CURRENT.get(), PROCESS);
    }

    /** Whether Millrace ends before the JVM does, so that a library whose thread never ends is best avoided. */
    public boolean embedded() {
        return logged && !equals(PROCESS);
    }

    /** Runs a task on the calling thread, in this scope. */
    public void run(Runnable task) {
        var unused = call(() -> {
            task.run();
            return true;
        });
    }

    /** As {@link #run}, with a result. */
    public <T, E extends Exception> T call(Work<T, E> work) throws E {
        ThreadScope before = CURRENT.get();
        CURRENT.set(this);
        try {
            return work.run();
        } finally {
            CURRENT.set(before);
        }
    }

    /** Starts a library that takes no thread factory, and adds all threads that descend from this call. */
    public <T, E extends Exception> T startLibrary(Work<T, E> start) throws E {
        Thread caller = Thread.currentThread();
        ClassLoader before = caller.getContextClassLoader();
        caller.setContextClassLoader(embedded() ? marker : before);
        try {
            return start.run();
        } finally {
            caller.setContextClassLoader(before);
        }
    }

    /** Returns a factory whose threads belong to this scope. */
    public ThreadFactory track(ThreadFactory factory) {
        if (equals(PROCESS)) {
            return factory;
        }
        return task -> {
            Thread thread = factory.newThread(() -> run(task));
            thread.setContextClassLoader(loader);
            add(thread);
            return thread;
        };
    }

    public void add(Thread thread) {
        if (!equals(PROCESS)) {
            threads.add(thread);
        }
    }

    ThreadPoolExecutor sharedPool(Supplier<ThreadPoolExecutor> kind) {
        ThreadPoolExecutor pool = sharedPools.get(kind);
        return pool != null ? pool : sharedPools.computeIfAbsent(kind, first -> kind.get());
    }

    /**
     * Waits for the threads to end, once their executors are shut down. Only a new interrupt ends the wait early.
     *
     * @return the names of the threads that still run
     */
    public List<String> awaitEnd(Duration timeout, LongSupplier nanoClock) {
        long deadlineNanos = nanoClock.getAsLong() + timeout.toNanos();
        // No shutdown: a last task may submit another, which closes a file.
        sharedPools.values().forEach(pool -> pool.setKeepAliveTime(1, TimeUnit.MILLISECONDS));
        boolean interrupted = Thread.interrupted();
        List<Thread> alive = alive();
        try {
            for (; !alive.isEmpty() && deadlineNanos - nanoClock.getAsLong() > 0; alive = alive()) {
                TimeUnit.NANOSECONDS.timedJoin(alive.get(0), deadlineNanos - nanoClock.getAsLong());
            }
        } catch (InterruptedException hurried) {
            interrupted = true;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return alive.stream().map(Thread::getName).sorted().toList();
    }

    private List<Thread> alive() {
        threadsOf(group).stream()
                .filter(thread -> marker.equals(thread.getContextClassLoader()))
                .forEach(this::add);
        List<Thread> alive = new ArrayList<>(threads);
        alive.removeIf(thread -> !thread.isAlive());
        return alive;
    }

    /** The live threads of a group. */
    public static List<Thread> threadsOf(ThreadGroup group) {
        Thread[] all = new Thread[2 * group.activeCount()];
        return Arrays.asList(all).subList(0, group.enumerate(all));
    }
}
