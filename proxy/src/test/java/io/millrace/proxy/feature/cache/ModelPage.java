package io.millrace.proxy.feature.cache;

import io.millrace.proxy.testing.WireRequest;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** A random page for {@link CacheModelIT}: what its backend sends, and what its headers permit a shared cache to do. */
record ModelPage(
        Headers headers,
        boolean defaultTtl,
        boolean staleIfError,
        boolean etag,
        boolean varies,
        boolean chunked,
        int lines,
        Duration usual,
        String credential) {

    /** Each line of a body names the user and the version that it was made for. */
    static final int LINE_BYTES = 16;

    /** More than the cache and a socket's buffers hold. */
    private static final int LARGE_LINES = (8 << 20) / LINE_BYTES;

    /** Whose responses may be shared, and with whom. Each includes those before it. */
    enum Audience {
        NONE,
        ANONYMOUS,
        COOKIE,
        CREDENTIALS
    }

    /** When a client may get an old version. */
    enum Reuse {
        NEVER,
        IN_OUTAGE,
        BY_DEFAULT_TTL,
        ALWAYS
    }

    record User(String name, String header, Audience audience) {}

    record Headers(String lines, Audience audience, Reuse reuse) {}

    /** The guest comes first. */
    List<User> users() {
        return List.of(
                new User("guest", "Accept: */*", Audience.ANONYMOUS),
                new User("alice", "Authorization: Bearer alice", Audience.CREDENTIALS),
                new User("bob", "X-Api-Key: bob", Audience.CREDENTIALS),
                new User("carol", "Cookie: sid=carol", Audience.COOKIE),
                new User("dave", "Cookie: sid=dave", Audience.COOKIE),
                new User("erin", credential + ": erin", Audience.COOKIE),
                new User("frank", credential + ": frank", Audience.COOKIE));
    }

    private static final List<Headers> HEADERS = List.of(
            control("public, max-age=0", Audience.ANONYMOUS, Reuse.IN_OUTAGE),
            control("public, max-age=0, stale-while-revalidate=600", Audience.ANONYMOUS, Reuse.ALWAYS),
            control("public~Expires: 0", Audience.ANONYMOUS, Reuse.IN_OUTAGE),
            control("public, no-cache", Audience.ANONYMOUS, Reuse.NEVER),
            control("public", Audience.ANONYMOUS, Reuse.BY_DEFAULT_TTL),
            control("public, max-age=600", Audience.CREDENTIALS, Reuse.ALWAYS),
            control("public, max-age=600~Age: 700", Audience.CREDENTIALS, Reuse.IN_OUTAGE),
            control("public, max-age=600~Set-Cookie: a=b", Audience.NONE, Reuse.NEVER),
            control("max-age=0", Audience.ANONYMOUS, Reuse.IN_OUTAGE),
            control("max-age=600", Audience.COOKIE, Reuse.ALWAYS),
            control("s-maxage=600", Audience.COOKIE, Reuse.ALWAYS),
            control("max-age=600~Age: 700, 0", Audience.COOKIE, Reuse.IN_OUTAGE),
            control("max-age=600, must-revalidate~Age: 700", Audience.COOKIE, Reuse.NEVER),
            control("private, max-age=600", Audience.NONE, Reuse.NEVER),
            control("private; max-age=0", Audience.NONE, Reuse.NEVER),
            control("no-store;", Audience.NONE, Reuse.NEVER),
            control("max-age=600~X-Accel-Expires: 0", Audience.NONE, Reuse.NEVER),
            new Headers("", Audience.ANONYMOUS, Reuse.BY_DEFAULT_TTL));

    private static Headers control(String lines, Audience audience, Reuse reuse) {
        return new Headers("Cache-Control: " + lines + "~", audience, reuse);
    }

    static ModelPage draw(Random random) {
        boolean large = random.nextInt(16) == 0;
        return new ModelPage(
                HEADERS.get(random.nextInt(HEADERS.size())),
                random.nextBoolean(),
                random.nextInt(3) > 0,
                random.nextBoolean(),
                random.nextInt(6) == 0,
                large || random.nextBoolean(),
                large ? LARGE_LINES : 4 + random.nextInt(60),
                Duration.ofMillis(random.nextInt(6) == 0 ? 3_500 : 0),
                headerName(random));
    }

    /** Any name can be that of a credential, also one that begins like an ordinary header. */
    private static String headerName(Random random) {
        List<String> prefixes = List.of("", "X-", "Accept-", "Sec-", "CF-", "X-Amz-", "X-Forwarded-");
        return prefixes.get(random.nextInt(prefixes.size())) + Long.toUnsignedString(random.nextLong(), 36);
    }

    boolean large() {
        return lines == LARGE_LINES;
    }

    boolean mayShare(User from, User to) {
        boolean forAll = headers.lines().contains("public") || headers.lines().contains("s-maxage");
        return from.audience().compareTo(headers.audience()) <= 0
                && (forAll || varies || from.audience() == Audience.ANONYMOUS)
                && to.audience().compareTo(headers.audience()) <= 0
                && (!varies || from.equals(to));
    }

    /** The keys of its route's cache. */
    String cache() {
        return "{ " + (defaultTtl ? "default-ttl: 10m, " : "") + (staleIfError ? "stale-if-error: 1h " : "") + "}";
    }

    /** The model's backend can always be reached, so only stale-if-error covers its failures. */
    boolean mayBeOld(boolean reload, boolean failing) {
        boolean outage = failing && staleIfError;
        return switch (headers.reuse()) {
            case NEVER -> false;
            case IN_OUTAGE -> outage;
            case BY_DEFAULT_TTL -> outage || (defaultTtl && !reload);
            case ALWAYS -> outage || !reload;
        };
    }

    /** The backend's response, with only half of the body if it is not {@code whole}. */
    String response(WireRequest request, User user, int version, boolean whole) {
        String tag = "\"" + user.name() + version + "\"";
        String fields = headers.lines().replace("~", "\r\n")
                + (etag ? "ETag: " + tag + "\r\n" : "")
                + (varies ? "Vary: Cookie, Authorization, X-Api-Key, " + credential + "\r\n" : "");
        if (whole && request.fields().all("If-None-Match").contains(tag)) {
            return "HTTP/1.1 304 Not Modified\r\n" + fields + "\r\n";
        }
        boolean partial = !chunked && request.fields().has("Range");
        int from = partial ? Integer.parseInt(request.fields().one("Range").replaceAll("\\D", "")) : 0;
        int length = lines * LINE_BYTES;
        String status = partial
                ? "206 Partial Content\r\nContent-Range: bytes %d-%d/%d".formatted(from, length - 1, length)
                : "200 OK";
        String body =
                "%-8s%07d\n".formatted(user.name(), version).repeat((length - from) / LINE_BYTES / (whole ? 1 : 2));
        return "HTTP/1.1 " + status + "\r\n" + fields
                + (chunked
                        ? "Transfer-Encoding: chunked\r\n\r\n" + CachedSite.chunk(body)
                                + (whole ? CachedSite.chunk("") : "")
                        : "Content-Length: " + (length - from) + "\r\n\r\n" + body);
    }
}
