package io.millrace.proxy.backend.simulation;

import io.millrace.proxy.config.Priority;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.ToDoubleFunction;

/** Clients that send similar requests. Their arrivals and costs depend on the seed alone. */
final class Clients {
    /** A distribution of service times. */
    interface Cost extends ToDoubleFunction<SplittableRandom> {}

    enum Result {
        SERVED,
        FAILED,
        SHED,
        LEFT,
        /** All {@link #users} were still waiting for earlier requests. */
        UNSENT
    }

    Cost cost;
    Priority priority = Priority.NORMAL;
    double patience = 2;
    int status = 200;
    int paths = 1;
    int retries;
    /** The most requests that are open at a time. */
    int users = Integer.MAX_VALUE;

    double streamSeconds;
    boolean needsWorker = true;
    boolean meetsFaults = true;
    boolean writes;
    boolean credentials;
    boolean getCookies;
    /** Whether each client sends its next request when the last has ended. */
    boolean closedLoop;
    /** The endpoint of each sticky session, or -1 before its first response. */
    int[] homes = {};
    /** Whether another endpoint rejects a session's request, after which its client starts anew. */
    boolean localSessions;

    BiConsumer<Call, Result> listener = (call, result) -> {};

    long served;
    long shed;
    long lost;
    long trials;
    long moves;
    double shedSeconds;

    private final Site site;
    private final Timeline time;
    private final SplittableRandom random;
    private final int kind;
    private final ArrayDeque<Call> oldestFirst = new ArrayDeque<>();
    private int open;
    private int rateChanges;
    private double countedFrom;

    Clients(Site site, int kind, Cost cost, SplittableRandom random) {
        this.site = site;
        this.time = site.time;
        this.kind = kind;
        this.cost = cost;
        this.random = random;
    }

    /** From now on they arrive at random, at this mean rate. */
    void rate(double perSecond) {
        rateChanges++;
        if (perSecond > 0) {
            arriveNext(rateChanges, perSecond);
        }
    }

    private void arriveNext(int change, double perSecond) {
        time.after(random.nextExponential() / perSecond, () -> {
            if (change == rateChanges) {
                burst(1);
                arriveNext(change, perSecond);
            }
        });
    }

    void stickTo(int endpoint) {
        homes = new int[] {endpoint};
    }

    void burst(int requests) {
        for (int i = 0; i < requests; i++) {
            int path = 1000 * kind + random.nextInt(paths);
            int session = homes.length == 0 ? -1 : random.nextInt(homes.length);
            Call call = new Call(
                    this, path, cost.applyAsDouble(random), random.nextInt(site.nodeCount), session, time.now(), 0);
            if (open < users) {
                open++;
                send(call);
            } else {
                listener.accept(call, Result.UNSENT);
            }
        }
    }

    private void send(Call call) {
        call.sentAt = time.now();
        call.home = call.session < 0 ? -1 : homes[call.session];
        oldestFirst.add(call);
        site.balancer.accept(call);
    }

    /** One timer for all clients is much cheaper than one for each. */
    void leaveIfLate() {
        while (!oldestFirst.isEmpty()
                && (oldestFirst.peek().ended || time.now() - oldestFirst.peek().sentAt >= patience)) {
            Call call = oldestFirst.poll();
            if (!call.ended && !(call.responding && streamSeconds > 0)) {
                call.close.run();
                end(call, Result.LEFT);
            }
        }
    }

    /** A response has set the cookie of an endpoint. */
    void bind(Call call, int endpoint) {
        if (call.session >= 0 && call.home != endpoint) {
            moves += call.home >= 0 ? 1 : 0;
            homes[call.session] = endpoint;
        }
    }

    void end(Call call, Result result) {
        if (call.ended) {
            return;
        }
        call.ended = true;
        if (result != Result.SERVED && call.retries < retries) {
            time.after(0.5, () -> send(call.retry()));
            return;
        }
        open--;
        listener.accept(call, result);
        if (call.arrivedAt >= countedFrom) {
            served += result == Result.SERVED ? 1 : 0;
            lost += result == Result.SERVED ? 0 : 1;
            shed += result == Result.SHED ? 1 : 0;
            shedSeconds += result == Result.SHED ? time.now() - call.sentAt : 0;
        }
        if (closedLoop) {
            time.after(0.0002, () -> burst(1));
        }
    }

    int open() {
        return open;
    }

    /** Counts anew, and only the requests that arrive from an instant on. */
    void countFrom(double instant) {
        countedFrom = instant;
        served = shed = lost = trials = 0;
        shedSeconds = 0;
    }

    double servedShare() {
        return (double) served / (served + lost);
    }

    @Override
    public String toString() {
        return "%d served, %d lost, of them %d shed".formatted(served, lost, shed);
    }
}
