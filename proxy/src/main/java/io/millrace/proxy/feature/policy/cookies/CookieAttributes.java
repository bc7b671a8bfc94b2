package io.millrace.proxy.feature.policy.cookies;

import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.TextBuffer;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Removes the configured attributes from every Set-Cookie, and appends those that are wanted. Allocates nothing. */
@NullMarked
final class CookieAttributes implements ResponseFilter {

    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");

    /** In lower case. */
    private final List<String> removed = new ArrayList<>();

    private final String appended;
    private final PolicyCounter applied;

    CookieAttributes(ResponseCookiesConfig config, PolicyScope scope) {
        StringBuilder text = new StringBuilder();
        if (config.secure() != null) {
            removed.add("secure");
            text.append(config.secure() ? "; Secure" : "");
        }
        if (config.httpOnly() != null) {
            removed.add("httponly");
            text.append(config.httpOnly() ? "; HttpOnly" : "");
        }
        if (config.sameSite() != null) {
            removed.add("samesite");
            text.append(
                    switch (config.sameSite()) {
                        case STRICT -> "; SameSite=Strict";
                        case LAX -> "; SameSite=Lax";
                        case NONE -> "; SameSite=None";
                    });
        }
        this.appended = text.toString();
        this.applied = scope.counter("response-cookies", "applied");
    }

    @Override
    public void apply(Request request, Response response) {
        int first = response.find(SET_COOKIE);
        if (first < 0) {
            return;
        }
        ResponseHead head = response.head();
        for (int field = first, count = head.fieldCount(); field < count; field++) {
            // An empty header is no cookie, and attributes would make it one.
            if (!head.dropped(field)
                    && SET_COOKIE.matches(head, field)
                    && head.valueEnd(field) > head.valueStart(field)) {
                TextBuffer cookie = TextBuffer.of(request.worker());
                write(head.bytes(), head.valueStart(field), head.valueEnd(field), cookie);
                response.replaceHeader(field, SET_COOKIE, cookie.bytes(), cookie.length());
            }
        }
        request.record(applied);
    }

    /** Every semicolon ends a part, even between quotes (RFC 6265 section 5.2). The first part is the cookie itself. */
    void write(byte[] value, int from, int to, TextBuffer out) {
        int end = Octets.indexOf(';', value, from, to);
        out.add(value, from, end);
        while (end < to) {
            int start = end;
            end = Octets.indexOf(';', value, start + 1, to);
            if (keeps(value, start + 1, Octets.indexOf('=', value, start + 1, end))) {
                out.add(value, start, end);
            }
        }
        out.add(appended);
    }

    private boolean keeps(byte[] value, int nameStart, int nameEnd) {
        int start = nameStart;
        int end = nameEnd;
        while (start < end && isSpace(value[start])) {
            start++;
        }
        while (start < end && isSpace(value[end - 1])) {
            end--;
        }
        for (int i = 0; i < removed.size(); i++) {
            if (Octets.equalAnyCase(removed.get(i), value, start, end)) {
                return false;
            }
        }
        return start < end;
    }

    private static boolean isSpace(byte octet) {
        return octet == ' ' || octet == '\t';
    }
}
