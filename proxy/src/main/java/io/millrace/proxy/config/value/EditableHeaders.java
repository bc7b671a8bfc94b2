package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The value types for the names of headers that a policy may write or remove. */
@NullMarked
public final class EditableHeaders {

    private static final int MAX_NAME = 128;
    private static final String NAME_FORM = "[!#$%&'+.^_`|~0-9A-Za-z-]+";

    /** Headers that frame a message or concern one connection. Millrace writes them itself. */
    private static final Set<String> FIXED = Set.of(
            "connection",
            "content-length",
            "expect",
            "http2-settings",
            "keep-alive",
            "proxy-authenticate",
            "proxy-authorization",
            "proxy-connection",
            "te",
            "trailer",
            "transfer-encoding",
            "upgrade");

    private EditableHeaders() {}

    /** Like {@link #name}, or a prefix that ends in {@code *}. */
    public static ScalarType<String> nameOrPrefix(boolean refusesHost) {
        return Scalars.text(
                "a header name such as X-Debug, or a prefix such as X-Internal-*",
                MAX_NAME,
                NAME_FORM + "\\*?",
                text -> editable(text, refusesHost));
    }

    /** The name of a header that may be edited. A request has exactly one Host, so it can only be set. */
    public static ScalarType<String> name(boolean refusesHost) {
        return Scalars.text(
                "a header name such as X-Real-IP", MAX_NAME, NAME_FORM, text -> editable(text, refusesHost));
    }

    /** Whether Millrace writes this header itself, for the framing or the connection. */
    public static boolean isFixed(String name) {
        return FIXED.contains(name.toLowerCase(Locale.ROOT));
    }

    /** Whether forward authentication writes this header itself, to describe the client's request. */
    public static boolean describesRequest(String name) {
        return name.matches(
                "(?i)host|forwarded|x.(?:forwarded.(?:method|proto|host|uri|for)|original.(?:method|ur[il])|real.ip)");
    }

    private static String editable(String name, boolean refusesHost) throws Refused {
        if (isFixed(name)) {
            throw new Refused("framing or hop-by-hop header", "another header; Millrace writes this one itself");
        }
        if (refusesHost && name.equalsIgnoreCase("host")) {
            throw new Refused("cannot add or remove", "Host under set, or rewrite.host");
        }
        return name;
    }
}
