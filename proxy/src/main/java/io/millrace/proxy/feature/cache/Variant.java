package io.millrace.proxy.feature.cache;

import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests for a URL that one stored response fits: those with its scope, and with the same values in the headers that
 * its Vary names (RFC 9111 section 4.1).
 *
 * @param values one for each name, as {@link #value} gives them
 */
@NullMarked
record Variant(Scope scope, List<HeaderName> names, List<String> values) {

    /**
     * What selects a response whatever its Vary says.
     *
     * @param route see {@link RouteIds}
     * @param secure whether the client's connection has TLS
     * @param forwarding all else that may tell the backend which URL the client asked for; mostly empty
     */
    record Scope(String route, String pool, boolean secure, String forwarding) {}

    private static final int MAX_NAMES = 16;

    /** Millrace writes these itself for each client, so the client's own values say nothing about the response. */
    private static final Pattern GENERATED = Pattern.compile(
            "x-forwarded-for|forwarded|x-request-id|trace(parent|state)|client-cert.*|x-ssl-client-.*",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9!#$%&'+.^_`|~-]+");

    /** The names in a Vary header; null if no other request can match, as with "*". */
    static @Nullable List<HeaderName> parseVary(String vary) {
        List<String> names = Directives.split(vary);
        boolean usable = names.size() <= MAX_NAMES
                && names.stream()
                        .allMatch(name -> NAME.matcher(name).matches()
                                && !GENERATED.matcher(name).matches());
        return usable ? names.stream().map(HeaderName::of).toList() : null;
    }

    static Variant of(CacheRequest request, List<HeaderName> names, RequestHead head) {
        return new Variant(
                request.scope(),
                names,
                names.stream().map(name -> value(request, head, name)).toList());
    }

    boolean fits(CacheRequest request, RequestHead head) {
        boolean fits = scope.equals(request.scope());
        for (int i = 0; fits && i < names.size(); i++) {
            fits = values.get(i).equals(value(request, head, names.get(i)));
        }
        return fits;
    }

    /** Whether a response of this variant takes the place of one of {@code older}. A changed Vary outdates all of a scope. */
    boolean replaces(Variant older) {
        return scope.equals(older.scope)
                && (values.equals(older.values) || !names.toString().equalsIgnoreCase(older.names.toString()));
    }

    /**
     * Each header with this name, as one line. Aliases such as {@code X_Lang} are marked and included, because some
     * backends read them as the same header and others do not.
     */
    private static String value(CacheRequest facts, RequestHead request, HeaderName name) {
        String lines = !facts.cookiePrefix().isEmpty() && name.toString().equalsIgnoreCase("Cookie")
                ? facts.cookiePrefix() + "\r"
                : "";
        for (int field = 0; field < request.fieldCount(); field++) {
            if (!request.dropped(field) && name.matchesAlias(request, field)) {
                lines += (name.matches(request, field) ? "" : CacheRequest.name(request, field) + "\r")
                        + request.value(field) + "\n";
            }
        }
        return lines;
    }

    int heapBytes() {
        return scope.forwarding().length()
                + values.stream().mapToInt(String::length).sum()
                + names.stream()
                        .mapToInt(name -> 200 + 3 * name.toString().length())
                        .sum();
    }
}
