package io.millrace.proxy.feature.policy.rewrite;

import io.millrace.proxy.config.EndpointConfig;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Maps the URLs and cookies of one response from the backend's host and prefix to the client's. Pure.
 *
 * @param secure whether the client uses TLS
 * @param client the host that the client asked for; null if it named none
 * @param forwarded the Host that the backend got
 * @param prefix null if the route replaces none
 */
@NullMarked
record ReverseMapping(
        boolean secure,
        @Nullable UrlHost client,
        @Nullable UrlHost forwarded,
        Supplier<Stream<EndpointConfig>> endpoints,
        @Nullable ReversePrefix prefix) {

    /** The groups are the origin, its scheme, its host, the path, and the query with the fragment. */
    private static final Pattern URL = Pattern.compile("(?is)((?:(https?):)?//([^/?#]*))?(/[^?#]*)?([?#].*)?");

    /** The groups are the delay with what leads to the URL, an opening quote, and the rest. */
    private static final Pattern REFRESH = Pattern.compile("(?is)([0-9.]+[ \\t;,]++(?:url\\s*=\\s*)?)(['\"]?)(.*)");

    /** Browsers read a backslash as a slash, and skip tabs. Two slashes would start a host. */
    private static final Pattern LEADING_SLASHES = Pattern.compile("^[/\\\\\\t]*");

    /** Returns a relative reference, or a URL of another site, as it is. */
    String url(String url) {
        Matcher parts = URL.matcher(url);
        if (!parts.matches() || (parts.group(1) == null && parts.group(4) == null)) {
            return url;
        }
        String origin = parts.group(1) == null ? "" : origin(parts.group(1), parts.group(2), parts.group(3));
        if (origin == null) {
            return url;
        }
        String path = Objects.requireNonNullElse(parts.group(4), "/");
        String mapped = prefix == null ? path : prefix.map(path);
        if (mapped.equals(path) && origin.equals(Objects.requireNonNullElse(parts.group(1), ""))) {
            return url;
        }
        if (origin.isEmpty() || mapped.isEmpty()) {
            mapped = LEADING_SLASHES.matcher(mapped).replaceFirst("/");
        }
        return origin + mapped + Objects.requireNonNullElse(parts.group(5), "");
    }

    /** Like {@link #url}, for the redirect of a GET of {@code target}. One that only leaves TLS must not become a loop. */
    String redirect(String url, String target) {
        String mapped = url(url);
        if (!secure || client == null || client.port() != UrlHost.NO_PORT) {
            return mapped;
        }
        boolean leavesTls = (url + "/")
                .toLowerCase(Locale.ROOT)
                .replace('?', '/')
                .replace('#', '/')
                .startsWith("http://" + client + "/");
        return leavesTls && (mapped + "#").startsWith("https://" + client + target + "#")
                ? mapped.replaceFirst("https", "http")
                : mapped;
    }

    /** The origin that the client gets: empty if it named no host, and null if this one is another site's. */
    private @Nullable String origin(String origin, @Nullable String scheme, String authority) {
        UrlHost host = UrlHost.parse(authority);
        boolean https = scheme == null ? secure : scheme.equalsIgnoreCase("https");
        int defaultPort = https ? 443 : 80;
        if (host == null) {
            return null;
        }
        if (client != null && secure && !https && host.sameAs(client, 443)) {
            // The backend does not know that TLS ends here.
            return "https://" + client;
        }
        if (client != null && host.sameAs(client, defaultPort)) {
            return origin;
        }
        if (!isBackend(host, defaultPort)) {
            return null;
        }
        if (client == null) {
            return "";
        }
        // With the client's scheme, a redirect to TLS on the client's own host would be a loop.
        return https && !secure && host.name().equals(client.name())
                ? origin
                : (secure ? "https://" : "http://") + client;
    }

    /** Servers often put their own port behind the name in Host. */
    private boolean isBackend(UrlHost host, int defaultPort) {
        if (forwarded != null && host.sameAs(forwarded, defaultPort)) {
            return true;
        }
        boolean forwardedName = forwarded != null && host.name().equals(forwarded.name()) && !forwarded.equals(client);
        return endpoints
                .get()
                .anyMatch(endpoint -> endpoint.address().getPort() == host.portOr(defaultPort)
                        && (forwardedName || host.names(endpoint)));
    }

    /** Maps a value such as {@code 5; url=/next}. */
    String refresh(String value) {
        Matcher parts = REFRESH.matcher(value);
        if (!parts.matches()) {
            return value;
        }
        String quote = parts.group(2);
        String rest = parts.group(3);
        int end = quote.isEmpty() || !rest.contains(quote) ? rest.length() : rest.indexOf(quote);
        return parts.group(1) + quote + url(rest.substring(0, end)) + rest.substring(end);
    }

    /** Maps the Path and Domain in a value of Set-Cookie. */
    String cookie(String value) {
        String[] parts = value.split(";", -1);
        // Browsers refuse such a cookie with another path than /.
        boolean pathIsFixed = value.startsWith("__Host-");
        StringBuilder cookie = new StringBuilder(parts[0]);
        for (int i = 1; i < parts.length; i++) {
            int equals = parts[i].indexOf('=');
            String name = parts[i].substring(0, Math.max(0, equals)).strip();
            String old = parts[i].substring(equals + 1).strip();
            String mapped = old;
            if (name.equalsIgnoreCase("Path") && prefix != null && old.startsWith("/") && !pathIsFixed) {
                mapped = prefix.mapCookiePath(old);
            } else if (name.equalsIgnoreCase("Domain")) {
                mapped = domain(old);
            }
            if (mapped != null) {
                cookie.append(';').append(mapped.equals(old) ? parts[i] : parts[i].substring(0, equals + 1) + mapped);
            }
        }
        return cookie.toString();
    }

    /** Returns null if the client's host cannot be a Domain. Without one, the cookie belongs to that host. */
    private @Nullable String domain(String value) {
        String domain = value.substring(value.startsWith(".") ? 1 : 0).toLowerCase(Locale.ROOT);
        if (client != null && client.isIn(domain)) {
            return value;
        }
        boolean ofBackend = (forwarded != null && forwarded.isIn(domain))
                || endpoints.get().anyMatch(new UrlHost(domain, UrlHost.NO_PORT)::names);
        if (!ofBackend) {
            return value;
        }
        return client == null || client.name().startsWith("[") ? null : client.name();
    }
}
