package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes the request to an authentication service: a GET with the client's headers and a description of its request. */
@NullMarked
final class AuthRequest {

    /** Name prefixes of headers that a client could forge the description with, or that apply to another resource. */
    private static final List<HeaderName> LEFT_OUT = Stream.of(
                    "X-Forwarded-",
                    "X-Original-",
                    "X-Real-IP",
                    "X-Auth-Request-",
                    "Content-",
                    "If-",
                    "Range",
                    "Sec-WebSocket-")
            .map(HeaderName::of)
            .toList();

    private static final Pattern LEADING_SLASHES = Pattern.compile("^/++");

    /** The second slash of {@code //}, {@code /./} or {@code /../}. oauth2-proxy refuses these even in a query. */
    private static final Pattern SECOND_SLASH = Pattern.compile("(?<=/\\.{0,2})/");

    /** An entry of {@code headers}. */
    record Header(HeaderName name, boolean isPrefix, Template value) {}

    private AuthRequest() {}

    static String head(Request request, AuthConfig.Forward config, String path, List<Header> headers) {
        RequestHead head = config.listenerEdits() ? request.backendHead() : request.head();
        String host = host(head);
        String method = text(head, head.methodStart(), head.methodEnd());
        String client = new String(request.realClient().addressText(), ISO_8859_1);
        StringBuilder text = new StringBuilder("GET " + path + " HTTP/1.1\r\n");
        line(text, "Host", config.host() == null ? host : config.host());
        for (int field = 0; field < head.fieldCount(); field++) {
            if (isPassedOn(head, field, headers)) {
                line(text, text(head, head.nameStart(field), head.nameEnd(field)), head.value(field));
            }
        }
        line(text, "X-Forwarded-Method", method);
        line(text, "X-Forwarded-Proto", scheme(request));
        line(text, "X-Forwarded-Host", host);
        line(text, "X-Forwarded-Uri", target(head));
        line(text, "X-Forwarded-For", client);
        // Services that were written for nginx's auth_request read these.
        line(text, "X-Original-Method", method);
        line(text, "X-Original-URI", target(head));
        line(text, "X-Original-URL", originalUrl(request));
        line(text, "X-Real-IP", client);
        for (Header header : headers) {
            String value =
                    header.isPrefix() ? "" : header.value().render(request).toString();
            if (!value.isEmpty()) {
                line(text, header.name().toString(), value);
            }
        }
        return text.append("\r\n").toString();
    }

    static String originalUrl(Request request) {
        return scheme(request) + "://" + host(request.head()) + target(request.head());
    }

    /** The path and query as a redirect target that no browser reads as another host. */
    static String originalPath(Request request) {
        String target = LEADING_SLASHES.matcher(target(request.head())).replaceFirst("/");
        String[] parts = target.replace("\\", "%5C").split("\\?", 2);
        return parts.length == 1
                ? parts[0]
                : parts[0] + "?" + SECOND_SLASH.matcher(parts[1]).replaceAll("%2F");
    }

    private static boolean isPassedOn(RequestHead head, int field, List<Header> headers) {
        for (Header header : headers) {
            if (header.isPrefix()
                    ? header.name().isPrefixOf(head, field)
                    : header.name().matchesAlias(head, field)) {
                return false;
            }
        }
        return !head.dropped(field)
                && !head.isGrpcOnly(field)
                && (head.kind(field) == FieldName.OTHER || head.kind(field) == FieldName.AUTHORIZATION)
                && LEFT_OUT.stream().noneMatch(prefix -> prefix.isPrefixOf(head, field));
    }

    static String scheme(Request request) {
        return request.secure() ? "https" : "http";
    }

    private static String host(RequestHead head) {
        return text(head, head.authorityStart(), head.authorityEnd());
    }

    /** Always begins with a slash, so that it cannot change the host of a URL. */
    static String target(RequestHead head) {
        String target = text(head, head.requestTargetStart(), head.requestTargetEnd());
        return target.startsWith("/") ? target : "/" + target;
    }

    static String text(RequestHead head, int start, int end) {
        return new String(head.bytes(), start, end - start, ISO_8859_1);
    }

    private static void line(StringBuilder text, String name, String value) {
        text.append(name).append(": ").append(value).append("\r\n");
    }
}
