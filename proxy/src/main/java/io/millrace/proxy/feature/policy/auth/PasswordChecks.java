package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.value.Sha256;
import io.millrace.proxy.net.loop.NanoClock;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Verifies passwords off the event loops and caches the results.
 *
 * <p>The cache key is a salted digest of user, stored hash and password. So no password is kept, and a changed hash
 * needs no invalidation. Requests with the same credentials share one computation.
 */
@NullMarked
final class PasswordChecks {
    /** The size of a pool that verifies credentials. It leaves at least half of the cores to the workers. */
    static final int COMPUTING_THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

    /** A check that has waited this long for a thread is given up. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final int MAX_QUEUED = 256;
    private static final int MAX_CACHED = 10_000;
    private static final Duration CACHED_FOR = Duration.ofMinutes(10);

    static final PasswordChecks SHARED =
            new PasswordChecks(OnDemandThread.sharedPool("millrace-passwords", COMPUTING_THREADS, MAX_QUEUED));

    /** For inline users with costly hashes. They may be a tenant's, and must not hold up the other checks. */
    static final PasswordChecks COSTLY =
            new PasswordChecks(OnDemandThread.sharedPool("millrace-passwords", 1, MAX_QUEUED));

    enum Result {
        VALID,
        INVALID,
        OVERLOADED
    }

    private record Fingerprint(long high, long low) {}

    private final Executor threads;
    private final byte[] salt = new byte[32];
    private final Map<Fingerprint, CompletableFuture<Result>> running = new ConcurrentHashMap<>();

    /* Two caches, so that wrong passwords cannot displace right ones. */
    private final Cache<Fingerprint, CompletableFuture<Result>> valid = cache();
    private final Cache<Fingerprint, CompletableFuture<Result>> invalid = cache();

    PasswordChecks(Executor threads) {
        this.threads = threads;
        new SecureRandom().nextBytes(salt);
    }

    private static Cache<Fingerprint, CompletableFuture<Result>> cache() {
        return Caffeine.newBuilder()
                .maximumSize(MAX_CACHED)
                .expireAfterWrite(CACHED_FOR)
                .executor(Runnable::run)
                .build();
    }

    /** Never blocks; the result is complete if it was cached. Takes {@code password} and erases it. */
    CompletableFuture<Result> check(String user, PasswordHash hash, byte[] password) {
        Fingerprint key = fingerprint(user + ":" + hash.text() + ":", password);
        CompletableFuture<Result> known = valid.getIfPresent(key);
        known = known == null ? invalid.getIfPresent(key) : known;
        if (known == null) {
            CompletableFuture<Result> started = new CompletableFuture<>();
            known = running.putIfAbsent(key, started);
            if (known == null) {
                start(key, hash, password, started);
                return started;
            }
        }
        Arrays.fill(password, (byte) 0);
        return known;
    }

    private void start(Fingerprint key, PasswordHash hash, byte[] password, CompletableFuture<Result> future) {
        long queuedNanos = NanoClock.now();
        try {
            threads.execute(() -> {
                Result result = Result.OVERLOADED;
                try {
                    if (NanoClock.now() - queuedNanos < MAX_WAIT_NANOS) {
                        result = hash.matches(password) ? Result.VALID : Result.INVALID;
                        (result == Result.VALID ? valid : invalid).put(key, future);
                    }
                } finally {
                    finish(key, password, future, result);
                }
            });
        } catch (RejectedExecutionException full) {
            finish(key, password, future, Result.OVERLOADED);
        }
    }

    private void finish(Fingerprint key, byte[] password, CompletableFuture<Result> future, Result result) {
        Arrays.fill(password, (byte) 0);
        running.remove(key);
        future.complete(result);
    }

    /** A number below {@code bound} that is always the same for a user name and that clients cannot predict. */
    int pick(String user, int bound) {
        return Math.floorMod(fingerprint(user, new byte[0]).low(), bound);
    }

    private Fingerprint fingerprint(String prefix, byte[] password) {
        ByteBuffer digest = ByteBuffer.wrap(Sha256.of(salt, prefix.getBytes(UTF_8), password));
        return new Fingerprint(digest.getLong(), digest.getLong());
    }
}
