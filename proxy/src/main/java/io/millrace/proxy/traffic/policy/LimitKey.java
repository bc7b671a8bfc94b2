package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.KeyOn;
import io.millrace.proxy.config.value.KeyOnType;
import io.millrace.proxy.config.value.LogPart;
import io.millrace.sessionsync.key.KeyKind;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The {@code by} of a rate limit or concurrency limit: which requests count together. Immutable. */
@NullMarked
public final class LimitKey {

    /** What requests are counted by. */
    public enum By {
        SOURCE,
        ROUTE,
        HEADER,
        COOKIE,
        QUERY,
        CLAIM
    }

    /** A function of a request's key. {@code kind} keeps keys of different origin apart and is below {@link #KINDS}. */
    @FunctionalInterface
    public interface Lookup {
        long apply(int kind, long key);
    }

    public static final int KINDS = 3;

    private static final int IPV4 = 0;
    private static final int IPV6 = 1;
    private static final int VALUE = 2;

    private static final Key<String> CLAIM = Key.optional(
            "claim", LogPart.Claim.nameType(), "none", "This claim of the token that auth.jwt has verified");

    public static final Key<KeyOn<By>> BY = Key.optional(
            "by",
            new KeyOnType<>(By.class, List.of(By.SOURCE, By.ROUTE), List.of(CLAIM)),
            "source",
            "What has its own limit: each client address (IPv6 by /64), the whole route or listener, or each value of"
                    + " a header, cookie, query parameter or claim. A request without that value counts by its address");

    public static final Key<String> GROUP = Key.optional(
            "group",
            Scalars.name("a group"),
            "none",
            "Count together with the limits of this group that have the same by (and rate), on any route or listener");

    private final String reason;
    private final boolean wholeRoute;
    private final @Nullable LimitValue value;
    private final @Nullable String claim;

    /** {@code name} is that of the header, cookie, query parameter or claim, and null for the other keys. */
    public LimitKey(By by, @Nullable String name) {
        reason = "by_" + by.name().toLowerCase(Locale.ROOT);
        wholeRoute = by == By.ROUTE;
        claim = by == By.CLAIM ? name : null;
        value = name == null || claim != null ? null : new LimitValue(by, name);
    }

    /** The logged reason of a request above the limit, such as {@code by_source}. */
    public String reason() {
        return reason;
    }

    /** The value of {@link #BY} in a limit's section, or its default. */
    public static KeyOn<By> read(Values limit) {
        return Objects.requireNonNullElse(limit.of(BY), new KeyOn<>(By.SOURCE, null));
    }

    public static String describe(By by, @Nullable String name) {
        return by.name().toLowerCase(Locale.ROOT) + (name == null ? "" : " " + name);
    }

    public boolean needsUser() {
        return claim != null;
    }

    /** Calls {@code lookup} with the key of the request, and returns its result. */
    public long apply(Request request, Lookup lookup) {
        if (wholeRoute) {
            return lookup.apply(VALUE, 0);
        }
        long hash = LimitValue.NONE;
        if (value != null) {
            hash = value.of(request.head());
        } else if (claim != null) {
            hash = LimitValue.ofClaim(request.claim(claim));
        }
        if (hash != LimitValue.NONE) {
            return lookup.apply(VALUE, hash);
        }
        SourceKey source = request.realClient().sourceKey();
        return lookup.apply(source.kind() == KeyKind.IPV4 ? IPV4 : IPV6, source.number());
    }
}
