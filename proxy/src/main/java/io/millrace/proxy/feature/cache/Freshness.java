package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.Directives.ABSENT;

import io.millrace.proxy.traffic.wire.DateText;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * What a response's headers say about its reuse by a shared cache (RFC 9111 section 4.2, RFC 5861). Times are seconds,
 * and {@link Directives#ABSENT} where the response says nothing.
 *
 * @param shareable false if it must not be stored
 * @param isPublic whether it says that it is the same for all users
 * @param age its age on arrival
 * @param whileRevalidate for how long it may be served stale while it is refreshed
 * @param ifError for how long it may be served stale while the backend fails
 * @param limit how long after its arrival it may stay fresh, by X-Accel-Expires
 */
@NullMarked
record Freshness(
        boolean shareable, boolean isPublic, long lifetime, long age, long whileRevalidate, long ifError, long limit) {

    /** @param delaySeconds the time from the request to the response's head */
    static Freshness of(HeaderLines headers, Instant now, long delaySeconds) {
        Directives control = Directives.parse(headers.list("Cache-Control"));
        boolean shareable = !control.has("private")
                && !control.has("no-store")
                && !headers.has("Set-Cookie")
                && !headers.has("Set-Cookie2")
                && !accelExpired(headers.list("X-Accel-Expires"), now);

        Instant sent = DateText.parse(headers.list("Date"), now);
        long date = (sent == null ? now : sent).getEpochSecond();
        long lifetime = lifetime(control, headers, date, now);
        long age = age(headers.list("Age"));
        if (lifetime != ABSENT) {
            age = Math.min(Directives.MAX_SECONDS, Math.max(now.getEpochSecond() - date, age + delaySeconds));
        }
        return new Freshness(
                shareable,
                control.has("public"),
                lifetime,
                age,
                staleSeconds(control, "stale-while-revalidate"),
                staleSeconds(control, "stale-if-error"),
                limit(headers, now));
    }

    /** Whether the backend has meant the lifetime for shared caches too, and not just for the user's browser. */
    static boolean addressesSharedCaches(HeaderLines headers) {
        Directives control = Directives.parse(headers.list("Cache-Control"));
        return control.has("public") || control.seconds("s-maxage") > 0;
    }

    /** Applications written for nginx state a lifetime in seconds, or its end after "@". It only shortens ours. */
    static long limit(HeaderLines headers, Instant now) {
        long limit = Directives.MAX_SECONDS;
        for (String value : Directives.split(headers.list("X-Accel-Expires"))) {
            Instant sent = Objects.requireNonNullElse(DateText.parse(headers.list("Date"), now), now);
            limit = Math.min(
                    limit,
                    value.startsWith("@")
                            ? Directives.number(value.substring(1)) - sent.getEpochSecond()
                            : Directives.number(value));
        }
        return limit;
    }

    private static long lifetime(Directives control, HeaderLines headers, long date, Instant now) {
        if (control.has("no-cache")) {
            return 0;
        }
        if (control.has("s-maxage") || control.has("max-age")) {
            return control.seconds(control.has("s-maxage") ? "s-maxage" : "max-age");
        }
        String expires = headers.value("Expires");
        if (expires == null) {
            return ABSENT;
        }
        Instant end = DateText.parse(expires, now);
        return end == null ? 0 : Math.max(0, Math.min(Directives.MAX_SECONDS, end.getEpochSecond() - date));
    }

    /** The first member of a list counts, and an invalid one is ignored (RFC 9111 section 5.1). */
    private static long age(String header) {
        return Math.max(0, Directives.number(header.split(",", 2)[0].strip()));
    }

    /** Applications written for nginx keep a response out of the cache with 0 seconds, or with "@" and a past time. */
    private static boolean accelExpired(String header, Instant now) {
        return Directives.split(header).stream()
                .anyMatch(value -> value.startsWith("@")
                        ? Directives.number(value.substring(1)) <= now.getEpochSecond()
                        : Directives.number(value) <= 0);
    }

    /** s-maxage forbids stale responses too, but backends commonly pair it with a directive that permits them. */
    private static long staleSeconds(Directives control, String name) {
        boolean forbidden = control.has("no-cache")
                || control.has("must-revalidate")
                || control.has("proxy-revalidate")
                || (control.has("s-maxage") && !control.has(name));
        return forbidden ? 0 : control.seconds(name);
    }
}
