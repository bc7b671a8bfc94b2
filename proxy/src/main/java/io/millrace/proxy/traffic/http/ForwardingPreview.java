package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Gives a copy of a head the forwarding headers of {@link RequestHeadWriter}, and none that describe a certificate. */
@NullMarked
final class ForwardingPreview {

    private static final HeaderName FOR = HeaderName.of("X-Forwarded-For");
    private static final HeaderName HOST = HeaderName.of("X-Forwarded-Host");
    private static final HeaderName PROTO = HeaderName.of("X-Forwarded-Proto");
    private static final HeaderName ID = HeaderName.of("X-Request-Id");

    private ForwardingPreview() {}

    static void apply(RequestHead copy, ForwardedPolicy policy, Request request, @Nullable String id) {
        StringJoiner clients = new StringJoiner(", ");
        for (int field = 0; copy.received(field); field++) {
            FieldName kind = copy.kind(field);
            if (kind == FieldName.X_FORWARDED_FOR && request.trusted()) {
                clients.add(copy.value(field));
            }
            if (policy.replaces(kind, request.trusted()) || ForwardedPolicy.tellsCertificate(kind)) {
                copy.drop(field);
            }
        }
        clients.add(new String(request.client().addressText(), ISO_8859_1));
        int start = copy.authorityStart();
        Map<HeaderName, String> generated = Map.of(
                FOR, clients.toString(),
                HOST,
                        copy.authorityEnd() > start
                                ? new String(copy.bytes(), start, copy.authorityEnd() - start, ISO_8859_1)
                                : "",
                PROTO, request.scheme().word(),
                ID, Objects.requireNonNullElse(id, ""));
        generated.forEach((name, value) -> {
            if (copy.find(name) < 0 && policy.sends(copy, name, request.trusted())) {
                copy.add(name, value);
            }
        });
    }
}
