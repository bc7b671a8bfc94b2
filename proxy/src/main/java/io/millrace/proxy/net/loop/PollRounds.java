package io.millrace.proxy.net.loop;

/** The rounds of events that a loop works off, one after the other. Threading: that loop. */
public interface PollRounds {

    /** Grows by one each time the kernel is asked for events. */
    long current();

    /**
     * Counts a socket's event for {@link EventBatching}. A loop on which no events are counted never pauses.
     *
     * @param previousNanos what this returned for the socket's previous event; 0 for its first
     */
    long countEvent(long previousNanos);

    /**
     * Has {@link RawHandle#onRound} called once in the next round, after its events, and keeps the loop from sleeping until then.
     *
     * <p>Limits: a handle asks once for each call. Why: a task of the loop would run before the others' events, over and over for as
     * long as there is something to do; and asking the kernel for one more event costs a system call.
     */
    void callInNext(RawHandle handle);

    /**
     * Has {@code task} run when the events of this round are handled, or as a task of the loop where there is no round under way.
     * Errors: it throws none.
     *
     * <p>Why: a task of the loop goes through a queue that is open to other threads, and a short connection has three.
     */
    void runSoon(Runnable task);
}
