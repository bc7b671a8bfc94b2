package io.millrace.proxy.cli;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The request that {@code check --explain} describes. Methods throw {@link IllegalArgumentException} for bad options. */
@NullMarked
final class ExplainOptions {

    /** Not {@link java.net.URI}: it refuses some of the paths that are most worth explaining. */
    private static final Pattern URL = Pattern.compile(
            "(?:(?<scheme>(?i:https?))://)?(?<authority>(?<host>\\[[^]/]*]|[^\\s:/?#]+)(?::(?<port>[0-9]{1,5}))?)"
                    + "(?<target>[/?][^\\s#]*)?(?:#.*)?");

    @Option(
            names = "--explain",
            paramLabel = "URL",
            description = "Print the listener, route, policies and action that a request for this URL would get.")
    private @Nullable String url;

    @Option(
            names = {"-X", "--method"},
            paramLabel = "METHOD",
            description = "Method of that request. Default: GET.")
    private String method = "GET";

    @Option(
            names = {"-H", "--header"},
            paramLabel = "HEADER",
            description = "Header of that request, such as 'X-Beta: 1'. May be repeated.")
    private List<String> headers = new ArrayList<>();

    @Option(names = "--client", paramLabel = "ADDRESS", description = "IP address that sends that request.")
    private @Nullable String client;

    @Option(
            names = "--listener",
            paramLabel = "NAME",
            description = "Listener that receives that request. Default: by the URL's port, or else its scheme.")
    private @Nullable String listener;

    boolean isRequested() {
        return url != null || client != null || listener != null || !headers.isEmpty() || !method.equals("GET");
    }

    private Matcher url() {
        if (url == null) {
            throw new IllegalArgumentException("--method, --header, --client and --listener need --explain URL");
        }
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "--explain: not a URL: " + url + " (expected: such as https://example.com/path)");
        }
        return parts;
    }

    /** The request as a client would send it. A Host among the headers replaces that of the URL. */
    String head() {
        Matcher parts = url();
        String target = parts.group("target") == null ? "" : parts.group("target");
        StringBuilder head =
                new StringBuilder(method + (target.startsWith("/") ? " " : " /") + target + " HTTP/1.1\r\n");
        if (headers.stream().noneMatch(header -> header.regionMatches(true, 0, "Host:", 0, "Host:".length()))) {
            head.append("Host: ").append(parts.group("authority")).append("\r\n");
        }
        for (String header : headers) {
            if (header.indexOf(':') < 1 || header.lines().count() > 1) {
                throw new IllegalArgumentException("--header: not a header: " + header + " (expected: 'Name: value')");
            }
            head.append(header).append("\r\n");
        }
        return head.append("\r\n").toString();
    }

    @Nullable
    InetAddress client() {
        InetAddress address = client == null ? null : IpLiteral.parseOrNull(client);
        if (client != null && address == null) {
            throw new IllegalArgumentException(
                    "--client: not an IP address: " + client + " (expected: such as 192.0.2.1 or 2001:db8::1)");
        }
        return address;
    }

    /** The listeners that may receive the request; at least one. */
    List<ListenerConfig> listeners(List<ListenerConfig> configured) {
        List<ListenerConfig> all = matching(configured, each -> each.protocol() != Protocol.UDP);
        List<ListenerConfig> found = listener == null
                ? byUrl(all)
                : matching(all, each -> each.name().equals(listener));
        if (found.isEmpty()) {
            List<String> names = all.stream().map(ListenerConfig::name).toList();
            throw new IllegalArgumentException("no listener " + (listener == null ? "for " + url : "named " + listener)
                    + (all.isEmpty() ? "" : " (expected: --listener with one of " + String.join(", ", names) + ")"));
        }
        return found;
    }

    private List<ListenerConfig> byUrl(List<ListenerConfig> all) {
        Matcher parts = url();
        boolean https = "https".equalsIgnoreCase(parts.group("scheme"));
        int defaultPort = https ? 443 : 80;
        int port = parts.group("port") == null ? defaultPort : Integer.parseInt(parts.group("port"));
        InetAddress host = IpLiteral.parseOrNull(parts.group("host").replaceAll("[\\[\\]]", ""));
        List<ListenerConfig> byAddress = matching(
                all,
                each -> host != null && port <= 0xffff && each.binds().contains(new InetSocketAddress(host, port)));
        List<ListenerConfig> byPort =
                matching(all, each -> each.binds().stream().anyMatch(bind -> bind.getPort() == port));
        if (!byPort.isEmpty() || parts.group("port") != null) {
            return byAddress.isEmpty() ? byPort : byAddress;
        }
        // The default port may be mapped to another, and a proxy in front may terminate TLS.
        List<ListenerConfig> byScheme =
                matching(all, each -> each.protocol() == (https ? Protocol.HTTPS : Protocol.HTTP));
        return byScheme.isEmpty() ? matching(all, each -> each.protocol().speaksHttp()) : byScheme;
    }

    private static List<ListenerConfig> matching(List<ListenerConfig> listeners, Predicate<ListenerConfig> wanted) {
        return listeners.stream().filter(wanted).toList();
    }
}
