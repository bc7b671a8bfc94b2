package io.millrace.proxy.feature.plugin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.plugin.FilterRequest;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.DotSegments;
import io.millrace.proxy.traffic.policy.QueryParameters;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.route.OwnPath;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A request as one filter sees it. Threading: made and applied on the worker; otherwise under the lock of its headers. */
@NullMarked
final class RequestCopy implements FilterRequest {
    private static final int MAX_TARGET = 16 * 1024;
    private static final int MAX_USER = 256;
    private static final Pattern TARGET = Pattern.compile("/[!\"$-~]*");
    private static final Pattern BAD_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})|%00");
    private static final Pattern SLASHES = Pattern.compile("//+");
    /** What backends resolve in different ways, in a decoded path: unusual separators, dot segments and escapes. */
    private static final Pattern AMBIGUOUS = Pattern.compile("[;\\\\\\x00]|//|/\\.\\.?(?:[/?#]|\\z)|%[0-7]\\p{XDigit}");

    private final RequestHead head;
    private final HeaderCopy headers;
    private final Client client;
    private final InetAddress clientAddress;
    private final boolean secure;
    private final String route;
    private final Map<String, String> claims;
    private final @Nullable String earlierUser;
    private @Nullable String newUser;
    private @Nullable String newTarget;
    private @Nullable Map<String, Object> attributes;
    private volatile boolean readAmbiguousPath;

    RequestCopy(Request request) {
        head = request.head().copy();
        headers = new HeaderCopy(head, request.trusted());
        client = request.client();
        clientAddress = request.realClient().address().getAddress();
        secure = request.secure();
        route = request.plan().label();
        claims = request.claims();
        earlierUser = request.user();
    }

    /** Whether the backend could serve a path that this filter, or the guard of another route, has not checked. */
    boolean escapesCheck(Request request) {
        return readAmbiguousPath
                || (newTarget != null
                        && request.owner().isGuarded(new OwnPath(OwnPath.Kind.TARGET, pathOf(newTarget))));
    }

    /** Call it after the headers are frozen. */
    void applyTo(Request request) {
        headers.applyTo(request.head());
        if (newTarget != null) {
            request.head()
                    .rewriteTarget(
                            newTarget.getBytes(ISO_8859_1), pathOf(newTarget).length(), newTarget.length());
        }
        if (newUser != null) {
            request.setUser(new String(newUser.getBytes(StandardCharsets.UTF_8), ISO_8859_1));
        }
    }

    private static String pathOf(String target) {
        int query = target.indexOf('?');
        return query < 0 ? target : target.substring(0, query);
    }

    private static String fromUtf8(String octets) {
        return new String(octets.getBytes(ISO_8859_1), StandardCharsets.UTF_8);
    }

    private static String unescape(String text) {
        return QueryParameters.decode(text.getBytes(ISO_8859_1), 0, text.length());
    }

    @Override
    public String method() {
        return headers.text(head.methodStart(), head.methodEnd());
    }

    @Override
    public boolean secure() {
        return secure;
    }

    @Override
    public String host() {
        String host = headers.text(head.hostStart(), head.hostEnd()).toLowerCase(Locale.ROOT);
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    }

    @Override
    public String target() {
        synchronized (headers) {
            if (newTarget != null) {
                return newTarget;
            }
            int start = head.requestTargetStart();
            String target = new String(head.requestTargetBytes(), start, head.requestTargetEnd() - start, ISO_8859_1);
            return pathOf(target).isEmpty() ? "/" + target : target;
        }
    }

    @Override
    public void setTarget(String target) {
        String path = pathOf(target);
        if (target.length() > MAX_TARGET
                || !TARGET.matcher(target).matches()
                || BAD_ESCAPE.matcher(path).find()
                || DotSegments.mayClimb(path.getBytes(ISO_8859_1), 0, path.length())) {
            throw new IllegalArgumentException(
                    "invalid target (expected: a percent-encoded path from /, without .., of at most " + MAX_TARGET
                            + " characters)");
        }
        synchronized (headers) {
            headers.requireEditable();
            newTarget = target;
        }
    }

    @Override
    public String path() {
        String written = pathOf(target());
        String decoded = unescape(written.replace("+", "%2B"));
        if (!written.contains("%2F")
                && !written.contains("%2f")
                && !AMBIGUOUS.matcher(decoded).find()) {
            return fromUtf8(decoded);
        }
        readAmbiguousPath = true;
        // DotSegments reads escapes, and must not decode a second time.
        byte[] merged =
                SLASHES.matcher(decoded.replace("%", "%25")).replaceAll("/").getBytes(ISO_8859_1);
        return new String(DotSegments.remove(merged, 0, merged.length), StandardCharsets.UTF_8).replace("%25", "%");
    }

    @Override
    public List<String> query(String name) {
        return Stream.of(target().split("\\?", 2))
                .skip(1)
                .flatMap(query -> Stream.of(query.split("&", -1)))
                .filter(parameter -> !parameter.isEmpty())
                .map(parameter -> parameter.split("=", 2))
                .filter(pair -> fromUtf8(unescape(pair[0])).equals(name))
                .map(pair -> pair.length == 1 ? "" : fromUtf8(unescape(pair[1])))
                .toList();
    }

    @Override
    public HeaderCopy headers() {
        return headers;
    }

    @Override
    public InetAddress clientAddress() {
        return clientAddress;
    }

    @Override
    public String route() {
        return route;
    }

    @Override
    public Optional<String> user() {
        synchronized (headers) {
            return newUser != null
                    ? Optional.of(newUser)
                    : Optional.ofNullable(earlierUser).map(RequestCopy::fromUtf8);
        }
    }

    @Override
    public void setUser(String name) {
        if (name.isEmpty() || name.length() > MAX_USER || name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "invalid user (expected: 1 to " + MAX_USER + " characters, and no control character)");
        }
        synchronized (headers) {
            headers.requireEditable();
            newUser = name;
        }
    }

    @Override
    public Optional<String> claim(String name) {
        return Optional.ofNullable(claims.get(name)).map(RequestCopy::fromUtf8);
    }

    @Override
    public Optional<String> certificateName() {
        return Optional.ofNullable(client.tlsOrNull()).map(TlsFacts::clientNameOrNull);
    }

    @Override
    public Map<String, Object> attributes() {
        synchronized (headers) {
            if (attributes == null) {
                attributes = new ConcurrentHashMap<>();
            }
            return attributes;
        }
    }
}
