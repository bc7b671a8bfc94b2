package io.millrace.proxy.traffic.http;

import io.millrace.proxy.config.LoginHeadersConfig;
import io.millrace.proxy.traffic.policy.RequestEdit;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Removes from requests what a listener fills from a login, with its aliases. The headers are erased, so that no match,
 * variable, limit or hash sees them. Trusted proxies are no exception, since they forward what their clients send. Immutable.
 */
@NullMarked
public final class LoginHeaders {

    private static final HeaderName[] NO_NAMES = {};

    static final LoginHeaders NONE = new LoginHeaders(LoginHeadersConfig.NONE);

    private final HeaderName[] everywhere;
    private final Map<String, HeaderName[]> byRoute = new HashMap<>();

    public LoginHeaders(LoginHeadersConfig config) {
        everywhere = names(config.everywhere());
        Map<Set<String>, HeaderName[]> shared = new HashMap<>();
        config.byRoute().forEach((label, own) -> byRoute.put(label, shared.computeIfAbsent(own, LoginHeaders::names)));
    }

    /** Headers that the proxy acts on, such as Host and X-Forwarded-For, have their own rules. */
    private static HeaderName[] names(Set<String> texts) {
        return texts.stream()
                .map(HeaderName::of)
                .filter(name -> name.kind() == FieldName.OTHER)
                .toArray(HeaderName[]::new);
    }

    /** Erases those of the whole listener, and returns whether there were any. */
    public boolean eraseBeforeRouting(RequestHead head) {
        return erase(everywhere, head);
    }

    void eraseAfterRouting(RequestHead head, RoutePlan route) {
        erase(of(route), head);
    }

    private HeaderName[] of(RoutePlan route) {
        return byRoute.isEmpty() ? NO_NAMES : byRoute.getOrDefault(route.label(), NO_NAMES);
    }

    private static boolean erase(HeaderName[] names, RequestHead head) {
        boolean erased = false;
        for (HeaderName name : names) {
            if (head.mayHaveNameOfLength(name.toString().length())) {
                for (int field = 0; field < head.fieldCount(); field++) {
                    if (name.matchesAlias(head, field)) {
                        head.erase(field);
                        erased = true;
                    }
                }
            }
        }
        return erased;
    }

    /** Shows the route's variables the erased headers that its own edits pass on. Call it before any filter runs. */
    static void revealPassedOn(RequestHead head, RoutePlan route) {
        for (RequestEdit edit : route.forwarding().edits()) {
            edit.passedOn().forEach(head::reveal);
        }
    }

    /** The trailer lines without such names, since some backends merge trailers into the headers; null if none is left. */
    byte @Nullable [] filterTrailers(byte[] lines, int length, RoutePlan route) {
        ByteArrayOutputStream kept = new ByteArrayOutputStream(length);
        for (int start = 0; start < length; ) {
            int colon = Octets.indexOf(':', lines, start, length);
            int end = Octets.indexOf('\n', lines, colon, length) + 1;
            if (!isAny(everywhere, lines, start, colon) && !isAny(of(route), lines, start, colon)) {
                kept.write(lines, start, end - start);
            }
            start = end;
        }
        return kept.size() == 0 ? null : kept.toByteArray();
    }

    boolean isEmpty() {
        return everywhere.length == 0 && byRoute.isEmpty();
    }

    private static boolean isAny(HeaderName[] names, byte[] bytes, int from, int to) {
        for (HeaderName name : names) {
            if (name.matchesAlias(bytes, from, to)) {
                return true;
            }
        }
        return false;
    }
}
