package io.millrace.proxy.feature.acme;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running conversations with the CA, at most one for each name. They start one after the other while the CA is
 * quick, so that many names cause no burst. Polls have their own limit.
 *
 * <p>Threading: that of the {@link CertificateManager}.
 */
@NullMarked
final class CaRequests {
    private static final Logger LOG = LoggerFactory.getLogger(CaRequests.class);
    private static final int MAX_POLLS = 4;
    private static final int MAX_OTHERS = 32;
    static final int MAX_RUNNING = MAX_POLLS + MAX_OTHERS;

    /** After this time, the next name no longer waits for a request. */
    private static final long SLOW_MILLIS = 2_000;

    enum Kind {
        ORDER,
        POLL,
        WINDOW
    }

    /** What a request changes once it has ended. */
    interface Outcome {
        void apply(long nowMillis);
    }

    private record Running(
            String name,
            Kind kind,
            long beganMillis,
            Future<Outcome> result,
            Function<OrderException, Outcome> onFailure) {}

    private final CertificateManager.Host host;
    private final Map<String, Running> running = new LinkedHashMap<>();

    CaRequests(CertificateManager.Host host) {
        this.host = host;
    }

    boolean has(String name) {
        return running.containsKey(name);
    }

    /** The oldest first. */
    List<String> names(Kind kind) {
        return running.values().stream()
                .filter(each -> each.kind() == kind)
                .map(Running::name)
                .toList();
    }

    int freePolls() {
        return MAX_POLLS - names(Kind.POLL).size();
    }

    /** Whether a request other than a poll may start. */
    boolean mayStart(boolean besideSlowOnes, long nowMillis) {
        List<Running> others = running.values().stream()
                .filter(each -> each.kind() != Kind.POLL)
                .toList();
        return others.size() < (besideSlowOnes ? MAX_OTHERS : 1)
                && others.stream().allMatch(each -> Math.abs(nowMillis - each.beganMillis()) >= SLOW_MILLIS);
    }

    void start(
            String name,
            Kind kind,
            long nowMillis,
            Callable<Outcome> task,
            Function<OrderException, Outcome> onFailure) {
        running.put(name, new Running(name, kind, nowMillis, host.run(task), onFailure));
    }

    /** Applies the outcomes of those that have ended. */
    void finish(long nowMillis) {
        for (Running each : List.copyOf(running.values())) {
            if (!each.result().isDone()) {
                continue;
            }
            running.remove(each.name());
            try {
                each.result().get().apply(nowMillis);
            } catch (ExecutionException e) {
                each.onFailure().apply(failureOf(e)).apply(nowMillis);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static OrderException failureOf(ExecutionException e) {
        if (e.getCause() instanceof OrderException failure) {
            return failure;
        }
        LOG.error("acme: internal error", e.getCause());
        return new OrderException("internal error: " + e.getCause(), true, 0);
    }

    void cancel() {
        running.values().forEach(each -> each.result().cancel(true));
    }
}
