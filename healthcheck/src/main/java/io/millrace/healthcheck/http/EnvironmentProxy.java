package io.millrace.healthcheck.http;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The proxies that {@code http_proxy}, {@code https_proxy} and {@code no_proxy} name, for the HTTP clients of this process.
 * Java's own {@code http.proxyHost} and {@code https.proxyHost} take precedence.
 */
@NullMarked
public final class EnvironmentProxy extends ProxySelector {

    private static final List<String> SCHEMES = List.of("http", "https");
    private static final Pattern HOST_AND_PORT = Pattern.compile("([\\w.-]+|\\[[0-9A-Fa-f:.]+])(?::([0-9]{1,5}))?");

    private record Server(InetSocketAddress address, Map<String, String> headers) {}

    private final Map<String, Server> byScheme = new HashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final NoProxyList direct;
    private final ProxySelector fallback;

    EnvironmentProxy(Map<String, String> environment, ProxySelector fallback) {
        this.fallback = fallback;
        this.direct = new NoProxyList(variable(environment, "no"));
        for (String scheme : SCHEMES) {
            String value = variable(environment, scheme);
            if (value.isEmpty() || System.getProperty(scheme + ".proxyHost") != null) {
                continue;
            }
            Server server = parse(value);
            if (server == null) {
                // The value may hold a password.
                problems.add(scheme + "_proxy is ignored (expected: http://HOST:PORT or"
                        + " http://USER:PASSWORD@HOST:PORT, with special characters percent-encoded)");
            } else {
                byScheme.put(scheme, server);
            }
        }
    }

    /** Applies the variables to the HTTP clients of this process. Call it before the first one is built. */
    public static void install(Map<String, String> environment) {
        if (variable(environment, "http").isEmpty()
                && variable(environment, "https").isEmpty()) {
            return;
        }
        setDefault(new EnvironmentProxy(environment, getDefault()));
    }

    /** A warning for each variable that {@link #install} could not use. */
    public static List<String> problems() {
        return getDefault() instanceof EnvironmentProxy installed ? List.copyOf(installed.problems) : List.of();
    }

    /** The proxy's credentials for a request to {@code url}. They go to the proxy only. */
    public static Map<String, String> headers(URI url) {
        Server server = installedFor(url);
        return server == null ? Map.of() : server.headers();
    }

    /** For a failure message: {@code " through the proxy HOST:PORT"}, or empty for a direct call. */
    public static String describe(URI url) {
        Server server = installedFor(url);
        return server == null
                ? ""
                : " through the proxy " + server.address().getHostString() + ":"
                        + server.address().getPort();
    }

    private static @Nullable Server installedFor(URI url) {
        return getDefault() instanceof EnvironmentProxy installed ? installed.serverFor(url) : null;
    }

    private static String variable(Map<String, String> environment, String prefix) {
        String name = prefix + "_proxy";
        String value = environment.getOrDefault(name, "").strip();
        return value.isEmpty()
                ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "").strip()
                : value;
    }

    private static @Nullable Server parse(String value) {
        URI url;
        try {
            url = new URI(value.contains("://") ? value : "http://" + value);
        } catch (URISyntaxException invalid) {
            return null;
        }
        // Unlike getHost, this takes underscores, which the names of containers often have.
        String authority = String.valueOf(url.getAuthority());
        int at = authority.lastIndexOf('@');
        Matcher server = HOST_AND_PORT.matcher(authority.substring(at + 1));
        boolean bare = url.getRawQuery() == null
                && url.getRawFragment() == null
                && "/".startsWith(String.valueOf(url.getRawPath()));
        if (!"http".equalsIgnoreCase(url.getScheme()) || url.getAuthority() == null || !bare || !server.matches()) {
            return null;
        }
        int port = server.group(2) == null ? 80 : Integer.parseInt(server.group(2));
        return port > 65_535
                ? null
                : new Server(
                        InetSocketAddress.createUnresolved(server.group(1), port),
                        at < 0 ? Map.of() : authorization(authority.substring(0, at)));
    }

    private static Map<String, String> authorization(String user) {
        byte[] credentials = (user.contains(":") ? user : user + ":").getBytes(StandardCharsets.UTF_8);
        return Map.of("Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
    }

    private @Nullable Server serverFor(URI url) {
        Server server = byScheme.get(url.getScheme().toLowerCase(Locale.ROOT));
        return server == null || url.getHost() == null || direct.contains(url) ? null : server;
    }

    @Override
    public List<Proxy> select(URI url) {
        Server server = serverFor(url);
        return server == null ? fallback.select(url) : List.of(new Proxy(Proxy.Type.HTTP, server.address()));
    }

    @Override
    public void connectFailed(URI url, SocketAddress address, IOException failure) {
        fallback.connectFailed(url, address, failure);
    }
}
