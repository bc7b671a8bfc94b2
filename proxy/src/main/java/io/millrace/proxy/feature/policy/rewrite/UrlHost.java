package io.millrace.proxy.feature.policy.rewrite;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Localhost;
import java.net.InetAddress;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The host and port of a URL or a Host header.
 *
 * @param name in lower case; an IPv6 address has its brackets
 * @param port {@link #NO_PORT} if there is none
 */
@NullMarked
record UrlHost(String name, int port) {

    static final int NO_PORT = -1;

    private static final Pattern FORM = Pattern.compile("([\\w.~-]+|\\[[0-9A-Fa-f:.]+])(?::([0-9]{0,5}))?");

    /** Returns null for anything but a plain name or address, such as one with user information. */
    static @Nullable UrlHost parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            return null;
        }
        String port = parts.group(2);
        return new UrlHost(
                parts.group(1).toLowerCase(Locale.ROOT),
                port == null || port.isEmpty() ? NO_PORT : Integer.parseInt(port));
    }

    int portOr(int defaultPort) {
        return port == NO_PORT ? defaultPort : port;
    }

    boolean sameAs(UrlHost other, int defaultPort) {
        return name.equals(other.name) && portOr(defaultPort) == other.portOr(defaultPort);
    }

    /** Whether a cookie for this lower-case domain is sent to it (RFC 6265 section 5.1.3). */
    boolean isIn(String domain) {
        return name.equals(domain) || name.endsWith("." + domain);
    }

    /** Whether this is the name or address of the endpoint, whatever the port. */
    boolean names(EndpointConfig endpoint) {
        if (name.equals(endpoint.serverName()) || (Localhost.isAt(endpoint.address()) && name.equals("localhost"))) {
            return true;
        }
        InetAddress address = IpLiteral.parseOrNull(name.replace("[", "").replace("]", ""));
        return address != null && address.equals(endpoint.address().getAddress());
    }

    @Override
    public String toString() {
        return port == NO_PORT ? name : name + ":" + port;
    }
}
