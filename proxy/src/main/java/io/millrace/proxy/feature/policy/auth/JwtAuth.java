package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Admits requests with a valid bearer token (RFC 6750). A cached token costs no allocation. */
@NullMarked
final class JwtAuth implements RequestFilter {
    private static final String SCHEME = "bearer";
    private static final int MAX_TOKEN_BYTES = 16 * 1024;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final TokenRules rules;
    private final WatchedKeys keys;
    private final TokenChecks checks;
    private final JwtPart part;
    private final ClaimMismatch mismatch;
    private final List<LocalResponse> responses;
    private final PolicyCounter allowed;
    private final PolicyCounter denied;
    private final PolicyCounter failed;

    JwtAuth(AuthConfig.Jwt config, JwtPart part, PolicyScope scope) {
        this.part = part;
        rules = config.rules();
        keys = part.keys(config.keys());
        checks = part.checks();
        mismatch = part.mismatch(rules);
        responses = Stream.of(TokenRefusal.values())
                .map(refusal -> refusal.response(config.rules().scopes()))
                .toList();
        allowed = scope.counter("auth", "allowed");
        denied = scope.counter("auth", "denied");
        failed = scope.counter("auth", "error");
    }

    @Override
    public Decision apply(Request request) {
        RequestHead head = request.head();
        int found = -1;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.AUTHORIZATION && !head.dropped(field)) {
                if (found >= 0) {
                    // A backend might trust the second one unchecked.
                    return refuse(request, TokenRefusal.MALFORMED);
                }
                found = field;
            }
        }
        int start = found < 0 ? -1 : tokenStart(head.bytes(), head.valueStart(found), head.valueEnd(found));
        if (start < 0) {
            return refuse(request, TokenRefusal.MISSING);
        }
        int end = head.valueEnd(found);
        if (end - start > MAX_TOKEN_BYTES) {
            return refuse(request, TokenRefusal.MALFORMED);
        }
        TokenBytes token = request.worker()
                .shared(TokenBytes.class, worker -> new TokenBytes())
                .pointAt(head.bytes(), start, end);
        TokenChecks.Verified cached = checks.cached(token, keys);
        return cached == null ? check(request, token) : decide(request, cached);
    }

    /** The index after the scheme and its spaces; -1 for another scheme, or without a token. */
    private static int tokenStart(byte[] bytes, int from, int to) {
        int at = from + SCHEME.length();
        if (at >= to || bytes[at] != ' ') {
            return -1;
        }
        for (int i = 0; i < SCHEME.length(); i++) {
            if ((bytes[from + i] | 0x20) != SCHEME.charAt(i)) {
                return -1;
            }
        }
        while (at < to && bytes[at] == ' ') {
            at++;
        }
        return at;
    }

    private Decision check(Request request, TokenBytes token) {
        CompletableFuture<TokenChecks.Result> check = checks.check(token, keys, rules, network(request.realClient()));
        if (check.isDone()) {
            return decide(request, check.join());
        }
        Pause pause = request.pause(TIMEOUT_NANOS);
        var unused = check.thenAccept(result -> pause.resume(resumed -> decide(resumed, result)));
        return pause;
    }

    /** An IPv4 address, or the /64 of an IPv6 address. */
    private static long network(Client client) {
        ByteBuffer address = ByteBuffer.wrap(client.address().getAddress().getAddress());
        return address.remaining() == Integer.BYTES ? address.getInt() : address.getLong();
    }

    private Decision decide(Request request, TokenChecks.Result result) {
        if (!(result instanceof TokenChecks.Verified verified)) {
            return refuse(request, (TokenRefusal) result);
        }
        TokenRefusal refusal = rules.refusal(verified.claims(), checks.nowMillis());
        if (refusal != null) {
            return refuse(request, refusal);
        }
        request.record(allowed);
        mismatch.onAdmitted();
        request.setClaims(verified.claims().text());
        String subject = request.claim("sub");
        if (subject != null) {
            request.setUser(subject);
        }
        return Decision.CONTINUE;
    }

    @SuppressWarnings("EnumOrdinal") // The list is made from values().
    private Decision refuse(Request request, TokenRefusal refusal) {
        request.record(refusal.isError() ? failed : denied, refusal.word());
        part.count(refusal);
        mismatch.onRefused(refusal);
        return responses.get(refusal.ordinal());
    }
}
