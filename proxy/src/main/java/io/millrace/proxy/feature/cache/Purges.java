package io.millrace.proxy.feature.cache;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.DecisionView;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges on this node or the whole cluster.
 *
 * <p>A cluster purge is a shared record. Each node writes to its own {@value #SLOTS} keys and overwrites the oldest. The value
 * is "1 REPLACED PREFIX": the format, the version of the record that it overwrites, and the prefix. A node that never saw
 * that version has missed a purge, and purges everything.
 *
 * <p>The records are expired from the start, so they take none of the room for overrides. They are replicated all the same,
 * also to a node that returns much later. A starting process applies those that its stored responses have not seen.
 *
 * <p>Threading: any thread but a worker. The fields are guarded by the lock of the decisions.
 */
@NullMarked
final class Purges {

    static final int SLOTS = 32;

    private static final Logger LOG = LoggerFactory.getLogger(Purges.class);
    private static final RecordKind KIND = new RecordKind("cache-purge");
    private static final Pattern VALUE = Pattern.compile("1 ([0-9]+) (.+)");

    /** @param removed the responses that this node has removed */
    record Purged(long removed, CompletableFuture<Delivery> delivery) {}

    private final Decisions decisions;
    private final ToLongFunction<Predicate<String>> cache;

    /** The version of each record that has been applied, by its subject. */
    private volatile Map<String, Long> applied = Map.of();
    /** Where the call that is writing a record gets its count. */
    private @Nullable AtomicLong callersCount;

    /** @param cache removes the matching URLs, and returns the number of responses */
    Purges(Decisions decisions, ToLongFunction<Predicate<String>> cache) {
        this.decisions = decisions;
        this.cache = cache;
        decisions.follow(this::apply);
    }

    /** {@code requested} is null for the node's default scope. */
    Purged purge(UrlPrefix prefix, Origin origin, @Nullable OverrideScope requested) throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        if (scope == OverrideScope.NODE) {
            SortedMap<String, Confirmation> nodes = new TreeMap<>(Map.of(decisions.node(), Confirmation.CONFIRMED));
            Delivery delivery = new Delivery(scope, decisions.inCluster(), false, null, nodes, new TreeMap<>());
            return new Purged(cache.applyAsLong(prefix), CompletableFuture.completedFuture(delivery));
        }
        AtomicLong removed = new AtomicLong();
        CompletableFuture<Delivery> delivery = decisions.change(scope, origin, view -> {
            RecordKey oldest = IntStream.range(0, SLOTS)
                    .mapToObj(slot -> KIND.key(decisions.node() + "/" + slot))
                    .min(Comparator.comparingLong(this::appliedVersion))
                    .orElseThrow();
            callersCount = removed;
            return List.of(Edit.set(oldest, "1 " + appliedVersion(oldest) + " " + prefix, origin.at()));
        });
        return new Purged(removed.get(), delivery);
    }

    Map<String, Long> applied() {
        return applied;
    }

    /** Continues from what an earlier process had {@link #applied}. Call it before the decisions are opened. */
    void resumeFrom(Map<String, Long> earlier) {
        applied = earlier;
    }

    private long appliedVersion(RecordKey key) {
        return applied.getOrDefault(key.subject(), 0L);
    }

    private void apply(DecisionView view) {
        List<Decision> records = view.latest(KIND);
        List<UrlPrefix> prefixes = records.stream()
                .filter(each -> each.record().version() != appliedVersion(each.key()))
                .map(this::prefix)
                .distinct()
                .toList();
        long removed = prefixes.isEmpty() ? 0 : cache.applyAsLong(url -> anyMatches(prefixes, url));
        applied = records.stream()
                .collect(Collectors.toMap(
                        each -> each.key().subject(), each -> each.record().version()));
        if (callersCount != null) {
            callersCount.set(removed);
            callersCount = null;
        } else if (removed > 0) {
            LOG.info(
                    "cache: purged {} for another node, responses removed: {}",
                    prefixes.contains(UrlPrefix.ALL) ? "everything" : prefixes,
                    removed);
        }
    }

    private static boolean anyMatches(List<UrlPrefix> prefixes, String url) {
        return prefixes.stream().anyMatch(prefix -> prefix.test(url));
    }

    /** Everything if a purge was missed, or if a later release wrote what this one cannot read. */
    private UrlPrefix prefix(Decision purge) {
        Matcher value = VALUE.matcher(purge.value());
        try {
            return value.matches() && Long.parseLong(value.group(1)) == appliedVersion(purge.key())
                    ? UrlPrefix.parse(value.group(2))
                    : UrlPrefix.ALL;
        } catch (IllegalArgumentException unreadable) {
            return UrlPrefix.ALL;
        }
    }
}
