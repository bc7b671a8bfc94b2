package io.millrace.proxy.node.reload;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.listener.EntranceFailure;
import io.millrace.proxy.traffic.wire.Refusal;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The outcomes that the guard watches. Each signal includes those before it, so a change that only makes failures milder,
 * such as a cache or a rate limit added during an outage, raises none.
 */
@NullMarked
enum GuardSignal {
    /** Failed, abandoned and shed, and the causes in {@link #LIKE_FAILURES}. */
    FAILED("failed"),
    COVERED("failed or got a stale response"),
    REFUSED("failed or were refused");

    /** Refusals that no policy intends. Cancels too, which rise when very impatient clients meet a hung backend. */
    private static final Set<Cause> LIKE_FAILURES = Stream.of(
                    Stream.of(Cause.CANCELLED, Failure.NO_ROUTE.cause(), Failure.MISDIRECTED.cause()),
                    Stream.of(Refusal.values()).map(HttpCounters::cause),
                    Stream.of(EntranceFailure.values())
                            .filter(failure -> failure != EntranceFailure.DENIED)
                            .flatMap(failure -> Stream.ofNullable(failure.causeOrNull())))
            .flatMap(causes -> causes)
            .collect(Collectors.toUnmodifiableSet());

    final String phrase;

    GuardSignal(String phrase) {
        this.phrase = phrase;
    }

    boolean includes(Cause cause) {
        return LIKE_FAILURES.contains(cause)
                || switch (cause.outcome()) {
                    case SERVED -> false;
                    case FAILED, ABANDONED, SHED -> true;
                    case COVERED -> this != FAILED;
                    case REFUSED -> this == REFUSED;
                };
    }

    FailureCount count(OutcomeSnapshot span) {
        long failed = span.counts().keySet().stream()
                .filter(this::includes)
                .mapToLong(span::count)
                .sum();
        // A connection that was accepted before the span may have failed in it.
        return new FailureCount(Math.max(span.total(), failed), failed);
    }
}
