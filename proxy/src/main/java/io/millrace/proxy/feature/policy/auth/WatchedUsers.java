package io.millrace.proxy.feature.policy.auth;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current users of an htpasswd file. Requests trigger the checks for a change, which run on a helper thread.
 *
 * <p>A busy route checks in the background. After a quiet time, the next request waits for the check.
 */
@NullMarked
final class WatchedUsers {
    private static final Logger LOG = LoggerFactory.getLogger(WatchedUsers.class);
    private static final long CHECK_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long STALE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Executor READER = OnDemandThread.sharedPool("millrace-users", 1, 1024);

    private final AtomicReference<@Nullable CompletableFuture<Void>> running = new AtomicReference<>();
    private volatile UsersFile users;
    private volatile long checkedNanos;

    /** Of the file as it was last read; used by one check at a time. */
    private @Nullable FileStamp stamp;

    WatchedUsers(UsersFile loaded) {
        users = loaded;
        // The first request waits for a check: after a rollback or a change of endpoints, these users may be old.
        checkedNanos = NanoClock.now() - 2 * STALE_AFTER_NANOS;
    }

    UsersFile current() {
        return users;
    }

    /** Starts a check if one is due. Returns it if {@link #current} is too old to use until it is done. */
    @Nullable
    CompletableFuture<Void> refresh(long nowNanos) {
        long ageNanos = nowNanos - checkedNanos;
        if (ageNanos < CHECK_AFTER_NANOS || users.isInline()) {
            return null;
        }
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Void> earlier = running.compareAndExchange(null, started);
        if (earlier == null) {
            try {
                READER.execute(() -> check(started));
            } catch (RejectedExecutionException full) {
                finish(started);
            }
        }
        if (ageNanos < STALE_AFTER_NANOS) {
            return null;
        }
        return earlier == null ? started : earlier;
    }

    private void check(CompletableFuture<Void> future) {
        try {
            FileStamp now = FileStamp.of(users.path());
            if (!now.equals(stamp)) {
                stamp = now;
                UsersFile read = UsersFile.read(users.path());
                if (!read.problems().isEmpty()) {
                    LOG.warn(
                            "users file {}: {}; {} users can log in",
                            read.path(),
                            read.problems().get(0),
                            read.size());
                } else if (!read.equals(users)) {
                    LOG.info("users file {} changed; {} users can log in", read.path(), read.size());
                }
                users = read;
            }
            checkedNanos = NanoClock.now();
        } finally {
            finish(future);
        }
    }

    private void finish(CompletableFuture<Void> future) {
        running.set(null);
        future.complete(null);
    }
}
