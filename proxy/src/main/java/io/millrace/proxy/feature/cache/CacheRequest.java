package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.CredentialHeaders;
import io.millrace.proxy.traffic.wire.CredentialParameters;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderFamilies;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the cache needs to know of a request, as the backend would get it.
 *
 * @param url its host and target as they were received, without the scheme
 * @param identifying a bit for each cookie and unknown header, by its number; the last bit stands for all later ones
 * @param cookiePrefix what affinity took off the session cookie: two endpoints may give their users the same value
 */
@NullMarked
record CacheRequest(
        String url, Variant.Scope scope, Identity identity, long identifying, Directives control, String cookiePrefix) {

    /** What the backend may know about the user. */
    enum Identity {
        ANONYMOUS,
        /** A parameter of the URL may be a credential, which the backend can let expire. */
        URL_PARAMETER,
        UNKNOWN_HEADER,
        COOKIE,
        AUTHENTICATED;

        private final String word = name().toLowerCase(Locale.ROOT);

        /** What a tap shows beside a miss. */
        @Nullable
        String reason() {
            return this == ANONYMOUS ? null : word;
        }
    }

    static final HeaderName CACHE_CONTROL = HeaderName.of("Cache-Control");

    private static final int LAST_BIT = Long.SIZE - 1;

    private static final HeaderName COOKIE = HeaderName.of("Cookie");
    private static final HeaderName X_FORWARDED = HeaderName.of("X-Forwarded-");
    private static final HeaderName[] CREDENTIALS = names("X-Api-Key", "X-Auth-Token");

    /** Frameworks choose a handler or a format by these, without naming them in Vary. */
    private static final HeaderName[] OVERRIDES =
            names("X-HTTP-Method", "X-HTTP-Method-Override", "X-Method-Override", "Surrogate-Capability");

    private static final Pattern FORWARDED_ADDRESS = Pattern.compile("(?i)\\b(for|by)=\"?[\\w.:\\[\\]-]+\"?");

    private static HeaderName[] names(String... names) {
        return Stream.of(names).map(HeaderName::of).toArray(HeaderName[]::new);
    }

    static CacheRequest of(Request request, RequestHead head, String cookiePrefix, RouteCache route, Pool pool) {
        TlsFacts tls = request.client().tlsOrNull();
        boolean authenticated = request.authenticated() || (tls != null && tls.verified());
        boolean cookie = false;
        long identifying = 0;
        String forwarding = rewrites(head);
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.dropped(field)) {
                if (HeaderFamilies.describesUrl(head.bytes(), head.nameStart(field), head.nameEnd(field))
                        && isCopied(route, head, field)) {
                    forwarding += line(head, field);
                }
                continue;
            }
            // What an edit adds is no client's credential, unless it is made of a client's header.
            if (CredentialHeaders.mayIdentify(head, field)
                    && (field < request.head().fieldCount() || isAny(route.derivedHeaders, head, field))) {
                identifying |= bit(field);
            }
            switch (head.kind(field)) {
                case AUTHORIZATION -> authenticated = true;
                case CLIENT_CERT, X_SSL_CLIENT_DN, X_SSL_CLIENT_SERIAL, X_SSL_CLIENT_SHA256 ->
                    authenticated |= isForwarded(request, head, field);
                case X_FORWARDED_HOST, X_FORWARDED_PROTO ->
                    forwarding +=
                            isForwarded(request, head, field) || isCopied(route, head, field) ? line(head, field) : "";
                case FORWARDED ->
                    forwarding += isForwarded(request, head, field)
                            ? FORWARDED_ADDRESS.matcher(line(head, field)).replaceAll("")
                            : "";
                case OTHER -> {
                    if (COOKIE.matches(head, field)) {
                        cookie = true;
                        identifying |= bit(field);
                    }
                    authenticated |= isAny(CREDENTIALS, head, field);
                    if (X_FORWARDED.isPrefixOf(head, field)
                            || HeaderFamilies.describesUrl(head.bytes(), head.nameStart(field), head.nameEnd(field))
                            || isAny(OVERRIDES, head, field)) {
                        forwarding += line(head, field);
                    }
                }
                default -> {}
            }
        }
        return new CacheRequest(
                url(head),
                new Variant.Scope(route.id, pool.name(), request.client().secure(), forwarding),
                identity(authenticated, cookie, identifying != 0, head),
                identifying,
                Directives.parse(head.list(CACHE_CONTROL)),
                cookiePrefix);
    }

    private static long bit(int field) {
        return 1L << Math.min(field, LAST_BIT);
    }

    private static Identity identity(boolean authenticated, boolean cookie, boolean unknownHeader, RequestHead head) {
        if (authenticated) {
            return Identity.AUTHENTICATED;
        } else if (cookie) {
            return Identity.COOKIE;
        } else if (unknownHeader) {
            return Identity.UNKNOWN_HEADER;
        }
        return CredentialParameters.any(head) ? Identity.URL_PARAMETER : Identity.ANONYMOUS;
    }

    /** Mostly different for different users, and 0 without credentials. It only decides who waits for whom. */
    int credentialsHash(Request request) {
        if (identity != Identity.AUTHENTICATED) {
            return 0;
        }
        RequestHead head = request.head();
        int hash = 1 + Objects.hashCode(request.user());
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.AUTHORIZATION
                    || COOKIE.matches(head, field)
                    || isAny(CREDENTIALS, head, field)) {
                hash = 31 * hash + head.value(field).hashCode();
            }
        }
        return hash;
    }

    static String url(RequestHead head) {
        return authority(head) + (head.hasPath() ? "" : "/") + text(head.bytes(), head.pathStart(), head.targetEnd());
    }

    static String authority(RequestHead head) {
        return text(head.bytes(), head.authorityStart(), head.authorityEnd());
    }

    /** The host and target that the backend gets, where they may differ from those received. */
    @SuppressWarnings("ReferenceEquality") // A rewritten target has an array of its own.
    private static String rewrites(RequestHead head) {
        if (head.requestTargetBytes() == head.bytes() && head.forwardedAuthorityStart() == head.authorityStart()) {
            return "";
        }
        return text(head.bytes(), head.forwardedAuthorityStart(), head.forwardedAuthorityEnd())
                + text(head.requestTargetBytes(), head.requestTargetStart(), head.requestTargetEnd()) + "\n";
    }

    /** Millrace replaces these headers unless they come from a trusted proxy or a header edit. */
    private static boolean isForwarded(Request request, RequestHead head, int field) {
        return request.trusted() || !head.received(field);
    }

    /** Whether an edit has put the value into another header, which the backend does get. */
    private static boolean isCopied(RouteCache route, RequestHead head, int field) {
        for (int other = 0; other < head.fieldCount(); other++) {
            if (!head.received(other)
                    && isAny(route.derivedHeaders, head, other)
                    && head.value(other).contains(head.value(field))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isAny(HeaderName[] names, RequestHead head, int field) {
        for (HeaderName name : names) {
            if (name.matchesAlias(head, field)) {
                return true;
            }
        }
        return false;
    }

    private static String line(RequestHead head, int field) {
        return name(head, field) + ":" + head.value(field) + "\n";
    }

    /** In lower case. */
    static String name(RequestHead head, int field) {
        return text(head.bytes(), head.nameStart(field), head.nameEnd(field)).toLowerCase(Locale.ROOT);
    }

    private static String text(byte[] bytes, int from, int to) {
        return new String(bytes, from, to - from, ISO_8859_1);
    }

    /**
     * Whether a stored response may be served to this request. Unless it is anonymous the page may be a personal one,
     * so that takes a lifetime from the backend; with credentials also "public". "public" alone says too little:
     * frameworks send it with max-age=0 for any file, and rely on seeing each request.
     */
    boolean shares(Freshness response) {
        return switch (identity) {
            case ANONYMOUS -> true;
            case URL_PARAMETER, UNKNOWN_HEADER, COOKIE -> response.lifetime() > 0;
            case AUTHENTICATED -> response.lifetime() > 0 && response.isPublic();
        };
    }

    /**
     * Whether a response to this request may be for its user alone, although it {@link #shares} it. Backends state a
     * lifetime for the user's browser too. A credential in the URL is part of the key, and so keeps users apart.
     */
    boolean isPersonal(RequestHead sent, HeaderLines response, List<HeaderName> vary) {
        return identifying != 0 && !Freshness.addressesSharedCaches(response) && !isCoveredBy(vary, sent);
    }

    private boolean isCoveredBy(List<HeaderName> vary, RequestHead sent) {
        long varied = 0;
        for (int field = 0; field < Math.min(sent.fieldCount(), LAST_BIT); field++) {
            for (HeaderName name : vary) {
                varied |= name.matchesAlias(sent, field) ? bit(field) : 0;
            }
        }
        return (identifying & ~varied) == 0;
    }

    /** Whether its own directives accept a response of this age, and with this much of its lifetime left. */
    boolean accepts(long ageNanos, long leftNanos) {
        return !control.has("no-cache")
                && (!control.has("max-age") || ageNanos < TimeUnit.SECONDS.toNanos(control.seconds("max-age")))
                && (!control.has("min-fresh") || leftNanos >= TimeUnit.SECONDS.toNanos(control.seconds("min-fresh")));
    }
}
