package io.millrace.proxy.feature.policy.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Verifies tokens off the workers, and caches the valid ones until they expire. Requests with the same token share one
 * check.
 *
 * <p>Limits: once half of {@link #MAX_PENDING} checks wait, only clients with few of their own may add one, and those
 * go first. So a flood from one address neither locks out nor delays the others. Threading: any thread.
 */
@NullMarked
final class TokenChecks {
    static final int MAX_PENDING = 1024;
    static final int FEW_PENDING = 8;

    /** The first read that a token waits for may have begun before its key was published. */
    private static final int MAX_WAITS_FOR_KEYS = 2;

    /** A wrong signature is among them, because a provider may replace a key that has no id, or reuse an id. */
    private static final Set<Result> CURED_BY_NEW_KEYS =
            Set.of(TokenRefusal.NO_KEYS, TokenRefusal.UNKNOWN_KEY, TokenRefusal.SIGNATURE);

    /** What a check finds. */
    sealed interface Result permits Verified, TokenRefusal {}

    /**
     * A token with a good signature.
     *
     * @param key the fingerprint of the key that made it
     */
    record Verified(Claims claims, String key, long keepUntilMillis) implements Result {}

    private record Job(TokenBytes token, int wholeHash, WatchedKeys keys, TokenRules rules) {}

    /** @param rank how many checks its client had waiting, with this one */
    private record Turn(int rank, long sequence, Runnable check) {}

    private final Executor threads;
    private final InstantSource clock;
    private final Cache<TokenBytes, Verified> valid;
    private final LongAdder signatures = new LongAdder();

    // Guarded by this.
    private final Map<Job, CompletableFuture<Result>> pending = new HashMap<>();
    private final Map<Long, Integer> pendingByClient = new HashMap<>();
    private final Queue<Turn> turns =
            new PriorityQueue<>(Comparator.comparingInt(Turn::rank).thenComparingLong(Turn::sequence));
    private long sequence;

    TokenChecks(Executor threads, InstantSource clock, long cacheBytes) {
        this.threads = threads;
        this.clock = clock;
        valid = Caffeine.newBuilder()
                .maximumWeight(cacheBytes)
                .weigher((TokenBytes token, Verified verified) ->
                        token.length() + verified.claims().heapBytes())
                .expireAfter(Expiry.<TokenBytes, Verified>writing((token, verified) ->
                        Duration.ofMillis(Math.max(0, verified.keepUntilMillis() - clock.millis()))))
                .executor(Runnable::run)
                .build();
    }

    /** Null unless the token was verified with a key that is still among these. Does not allocate. */
    @Nullable
    Verified cached(TokenBytes token, WatchedKeys keys) {
        Verified verified = valid.getIfPresent(token);
        return verified != null && keys.current().contains(verified.key()) ? verified : null;
    }

    /**
     * Never blocks. The result is complete if there is no room for the check.
     *
     * @param client equal for the requests of one network address
     */
    synchronized CompletableFuture<Result> check(TokenBytes token, WatchedKeys keys, TokenRules rules, long client) {
        int wholeHash = token.wholeHash();
        CompletableFuture<Result> shared = pending.get(new Job(token, wholeHash, keys, rules));
        if (shared != null) {
            return shared;
        }
        int limit = pendingByClient.getOrDefault(client, 0) < FEW_PENDING ? MAX_PENDING : MAX_PENDING / 2;
        if (pending.size() >= limit) {
            return CompletableFuture.completedFuture(TokenRefusal.OVERLOADED);
        }
        Job job = new Job(token.copy(), wholeHash, keys, rules);
        CompletableFuture<Result> result = new CompletableFuture<>();
        pending.put(job, result);
        submit(job, pendingByClient.merge(client, 1, Integer::sum), MAX_WAITS_FOR_KEYS, found -> {
            release(job, client);
            result.complete(found);
        });
        return result;
    }

    private synchronized void release(Job job, long client) {
        pending.remove(job);
        pendingByClient.computeIfPresent(client, (same, count) -> count == 1 ? null : count - 1);
    }

    private synchronized Turn nextTurn() {
        return turns.remove();
    }

    private synchronized void submit(Job job, int rank, int waitsLeft, Consumer<Result> done) {
        Turn turn = new Turn(rank, sequence++, () -> run(job, rank, waitsLeft, done));
        turns.add(turn);
        try {
            threads.execute(() -> nextTurn().check().run());
        } catch (RejectedExecutionException stopped) {
            turns.remove(turn);
            done.accept(TokenRefusal.OVERLOADED);
        }
    }

    private void run(Job job, int rank, int waitsLeft, Consumer<Result> done) {
        Result result = TokenRefusal.MALFORMED;
        CompletableFuture<Void> newKeys = null;
        try {
            KeySet keys = job.keys().current();
            result = verify(job, keys);
            if (waitsLeft > 0 && CURED_BY_NEW_KEYS.contains(result)) {
                newKeys = job.keys().demand(keys);
            }
        } finally {
            if (newKeys == null) {
                done.accept(result);
            } else {
                var unused = newKeys.thenRun(() -> submit(job, rank, waitsLeft - 1, done));
            }
        }
    }

    /** The claims come first: they are cheaper, and a token for another service must not enter the cache. */
    private Result verify(Job job, KeySet keys) {
        ParsedToken token = ParsedToken.parse(job.token().text());
        if (token == null) {
            return TokenRefusal.MALFORMED;
        }
        Claims claims = token.claims();
        TokenRefusal invalid = job.rules().invalidity(claims, clock.millis());
        if (invalid != null) {
            return invalid;
        }
        List<SigningKey> candidates = keys.candidates(token.jws().getHeader());
        for (SigningKey key : candidates) {
            signatures.increment();
            if (key.signed(token.jws())) {
                Verified verified = new Verified(
                        claims,
                        key.fingerprint(),
                        claims.expiresMillis() + job.rules().leewayMillis());
                valid.put(job.token(), verified);
                return verified;
            }
        }
        if (!candidates.isEmpty()) {
            return TokenRefusal.SIGNATURE;
        }
        if (keys.isEmpty()) {
            return TokenRefusal.NO_KEYS;
        }
        String id = token.jws().getHeader().getKeyID();
        return id == null || keys.hasId(id) ? TokenRefusal.ALGORITHM : TokenRefusal.UNKNOWN_KEY;
    }

    long nowMillis() {
        return clock.millis();
    }

    LongAdder signatures() {
        return signatures;
    }

    long cachedTokens() {
        valid.cleanUp();
        return valid.estimatedSize();
    }
}
