package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.millrace.proxy.feature.policy.auth.PasswordChecks.Result;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class PasswordChecksTest {
    private static final PasswordHash HASH = hash("right");

    private final Queue<Runnable> queued = new ArrayDeque<>();
    private final PasswordChecks checks = new PasswordChecks(task -> {
        if (queued.size() == 1) {
            throw new RejectedExecutionException();
        }
        queued.add(task);
    });

    private static PasswordHash hash(String password) {
        return new PasswordHash(BCrypt.withDefaults().hashToString(4, password.toCharArray()));
    }

    private CompletableFuture<Result> check(PasswordHash hash, String password) {
        return checks.check("ann", hash, password.getBytes(UTF_8));
    }

    @Test
    void computesOnceForTheSameCredentialsAndErasesThePassword() {
        byte[] password = "right".getBytes(UTF_8);
        CompletableFuture<Result> first = checks.check("ann", HASH, password);
        CompletableFuture<Result> second = check(HASH, "right");
        assertThat(first).isNotDone();
        queued.remove().run();

        assertThat(second).isCompletedWithValue(Result.VALID);
        assertThat(check(HASH, "right")).isCompletedWithValue(Result.VALID);
        assertThat(queued).isEmpty();
        assertThat(password).containsOnly(0);
    }

    @Test
    void aNewHashDoesNotUseTheCachedResult() {
        assertThat(check(HASH, "right")).isNotDone();
        queued.remove().run();
        CompletableFuture<Result> changed = check(hash("other"), "right");
        queued.remove().run();

        assertThat(changed).isCompletedWithValue(Result.INVALID);
    }

    @Test
    void aFullQueueRefusesNewCredentialsButNotCachedOnes() {
        assertThat(check(HASH, "right")).isNotDone();
        queued.remove().run();
        assertThat(check(HASH, "guess 1")).isNotDone();

        assertThat(check(HASH, "guess 2")).isCompletedWithValue(Result.OVERLOADED);
        assertThat(check(HASH, "right")).isCompletedWithValue(Result.VALID);
        queued.remove().run();
        assertThat(check(HASH, "guess 2")).isNotDone();
    }
}
