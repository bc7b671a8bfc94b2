package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.proxy.feature.policy.auth.PasswordChecks.Result;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** HTTP Basic authentication (RFC 7617) against an htpasswd file. */
@NullMarked
final class BasicAuth implements RequestFilter {
    private static final String SCHEME = "Basic ";
    private static final HeaderName AUTHORIZATION = HeaderName.of("Authorization");
    private static final int MAX_HEADER_BYTES = 1024;
    private static final long TIMEOUT_NANOS = 3 * PasswordChecks.MAX_WAIT_NANOS;
    private static final LocalResponse OVERLOADED = LocalResponse.error(503, "too many password checks")
            .header("Retry-After", "1")
            .failure("auth_overloaded")
            .outcome(Outcome.SHED)
            .build();

    private final WatchedUsers users;
    private final PasswordChecks checks;
    private final LocalResponse challenge;
    private final PolicyCounter allowed;
    private final PolicyCounter denied;
    private final PolicyCounter failed;

    BasicAuth(AuthConfig.Basic config, PolicyScope scope) {
        users = new WatchedUsers(config.users());
        // The file may have changed and changed back, and a reload applies that at once.
        scope.validWhile(() -> users.current().equals(config.users()));
        boolean costly =
                config.users().isInline() && config.users().hashes().stream().anyMatch(PasswordHash::isCostly);
        checks = costly ? PasswordChecks.COSTLY : PasswordChecks.SHARED;
        challenge = LocalResponse.error(401, "authentication required")
                .header("WWW-Authenticate", "Basic realm=\"" + config.realm() + "\", charset=\"UTF-8\"")
                .failure("auth_denied")
                .build();
        allowed = scope.counter("auth", "allowed");
        denied = scope.counter("auth", "denied");
        failed = scope.counter("auth", "error");
    }

    @Override
    public Decision apply(Request request) {
        CompletableFuture<Void> reread = users.refresh(request.worker().nowNanos());
        return reread == null ? verify(request) : after(reread, request, done -> this::verify);
    }

    private Decision verify(Request request) {
        byte[] credentials = credentials(request.head());
        int colon = credentials == null ? 0 : Octets.indexOf(':', credentials, 0, credentials.length);
        UsersFile file = users.current();
        if (credentials == null || colon == credentials.length || file.size() == 0) {
            return decide(request, Result.INVALID, null);
        }
        String user = new String(credentials, 0, colon, UTF_8);
        String known = file.users().containsKey(user) ? new String(credentials, 0, colon, ISO_8859_1) : null;
        byte[] password = Arrays.copyOfRange(credentials, colon + 1, credentials.length);
        Arrays.fill(credentials, (byte) 0);
        // An unknown name is checked against the hash of some user, so that it takes as long as a known one.
        PasswordHash decoy = file.hashes().get(PasswordChecks.SHARED.pick(user, file.size()));
        CompletableFuture<Result> check = checks.check(user, file.users().getOrDefault(user, decoy), password);
        return after(check, request, result -> resumed -> decide(resumed, result, known));
    }

    private static <T> Decision after(CompletableFuture<T> work, Request request, Function<T, RequestFilter> next) {
        if (work.isDone()) {
            return next.apply(work.join()).apply(request);
        }
        Pause pause = request.pause(TIMEOUT_NANOS);
        var unused = work.thenAccept(result -> pause.resume(next.apply(result)));
        return pause;
    }

    /** @param user null if the file has no such user */
    private Decision decide(Request request, Result result, @Nullable String user) {
        if (result == Result.OVERLOADED) {
            request.record(failed, "overloaded");
            return OVERLOADED;
        }
        if (result == Result.INVALID || user == null) {
            request.record(denied, request.find(AUTHORIZATION) < 0 ? "missing" : "credentials");
            return challenge;
        }
        request.record(allowed);
        request.setUser(user);
        return Decision.CONTINUE;
    }

    /** Null unless there is exactly one Authorization header: a backend might trust a second one unchecked. */
    private static byte @Nullable [] credentials(RequestHead head) {
        String value = null;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.AUTHORIZATION && !head.dropped(field)) {
                if (value != null || head.valueEnd(field) - head.valueStart(field) > MAX_HEADER_BYTES) {
                    return null;
                }
                value = head.value(field);
            }
        }
        if (value == null || !value.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return null;
        }
        try {
            return Base64.getDecoder().decode(value.substring(SCHEME.length()).strip());
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
