package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Variables;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;

/** The address types of a configuration: an IP address with a port, and blocks of addresses. No name is looked up. */
public final class Addresses {
    private static final String PORT_FORM = ":[0-9]{1,5}";
    private static final String HOST_FORM = "(?:\\[[0-9A-Fa-f:.]+\\]|[^:\\[\\]/@ ]+)";
    private static final String FORM = HOST_FORM + PORT_FORM;

    /** What {@link #bind} takes. */
    public static final String BIND_FORM = FORM + "|(?::|:::)?[0-9]{1,5}";

    private static final int MAX_LENGTH = 128;
    private static final int MAX_NAME_LENGTH = 253 + ".:65535".length();
    private static final String LABEL = "[A-Za-z0-9_](?:[A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?";
    private static final String LOCALHOST = "localhost";

    /** A host name; a text of digits and dots alone is an address and never a name. */
    public static final String HOST_NAME = LABEL + "(?:\\." + LABEL + ")*";

    private static final int MAX_PORT = 65_535;

    private Addresses() {}

    /** Where a listener binds: every address of the machine, and port 0, are fine. */
    public static ScalarType<InetSocketAddress> bind() {
        String expected = "an IP address with a port 0..65535 such as 0.0.0.0:80, \"[::]:80\", localhost:80";
        return type(expected, MAX_LENGTH, BIND_FORM, text -> parse(withWildcard(text), 0, expected));
    }

    /** As in nginx and HAProxy, {@code 80}, {@code :80} and {@code *:80} are all IPv4 addresses; {@code :::80} is IPv6. */
    private static String withWildcard(String bind) {
        int colon = bind.lastIndexOf(':');
        String port = bind.substring(colon + 1);
        return switch (bind.substring(0, Math.max(colon, 0))) {
            case "", "*" -> "0.0.0.0:" + port;
            case "::" -> "[::]:" + port;
            default -> bind;
        };
    }

    private static <T> ScalarType<T> type(String expected, int maxLength, String form, ScalarType.Parse<T> parse) {
        return Scalars.text(expected, maxLength, form, parse).expanding(Variables.Scope.ANYWHERE);
    }

    /** Where an endpoint listens: one machine, one port. A host name stays unresolved. */
    public static ScalarType<InetSocketAddress> endpoint() {
        return endpoint(FORM);
    }

    /** As {@link #endpoint()}, but the port may be left out; see {@link EndpointAddress}. */
    public static ScalarType<InetSocketAddress> poolEndpoint() {
        return endpoint(HOST_FORM + "(?:" + PORT_FORM + ")?");
    }

    private static ScalarType<InetSocketAddress> endpoint(String form) {
        String expected =
                "an IP address or host name with a port 1..65535 such as 10.0.0.1:80, \"[2001:db8::1]:80\", db.example.com:80";
        return type(expected, MAX_NAME_LENGTH, form, text -> {
            boolean hasPort = text.lastIndexOf(':') > text.lastIndexOf(']');
            String host = hasPort ? text.substring(0, text.lastIndexOf(':')) : text;
            int port = hasPort ? port(text, 1, expected) : 0;
            if (host.equals(LOCALHOST) || host.equalsIgnoreCase(LOCALHOST + ".")) {
                return Localhost.at(port);
            }
            if (host.startsWith("[") || isNumber(host)) {
                return oneMachine(new InetSocketAddress(address(host, expected), port), expected);
            }
            if (!host.matches(HOST_NAME + "\\.?")) {
                throw new Refused("not a host name", expected);
            }
            return InetSocketAddress.createUnresolved(host.toLowerCase(Locale.ROOT), port);
        });
    }

    /** A domain of the DNS search list. */
    public static ScalarType<String> domain() {
        return type("a domain such as svc.cluster.local", 253, HOST_NAME + "\\.?", text -> text);
    }

    /** Where a server listens that this program asks: one machine, one port. */
    public static ScalarType<InetSocketAddress> server() {
        String expected = "an IP address with a port 1..65535 such as 10.0.0.1:53, \"[2001:db8::1]:53\"";
        return type(expected, MAX_LENGTH, FORM, text -> oneMachine(parse(text, 1, expected), expected));
    }

    /** A DNS server, whose port is 53 unless one is given. */
    public static ScalarType<InetSocketAddress> nameServer() {
        String expected = "an IP address, with a port if it is not 53, such as 10.0.0.1, \"[2001:db8::1]:5353\"";
        return type(expected, MAX_LENGTH, "[^/@ ]+", text -> server().parse().value(withDnsPort(text)));
    }

    private static String withDnsPort(String text) throws Refused {
        int colon = text.lastIndexOf(':');
        if (colon < 0 || text.endsWith("]")) {
            return text + ":53";
        }
        if (IpLiteral.parseOrNull(text) == null) {
            return text;
        }
        String host = text.substring(0, colon);
        if (IpLiteral.parseOrNull(host) != null && text.substring(colon).matches(PORT_FORM)) {
            throw new Refused(
                    "ambiguous IPv6 address",
                    "\"[" + host + "]" + text.substring(colon) + "\" if it ends in a port, or \"[" + text + "]\"");
        }
        return "[" + text + "]:53";
    }

    private static InetSocketAddress oneMachine(InetSocketAddress address, String expected) throws Refused {
        if (address.getAddress().isAnyLocalAddress() || address.getAddress().isMulticastAddress()) {
            throw new Refused("not the address of one machine", expected);
        }
        return address;
    }

    public static ScalarType<Cidr> block() {
        String expected = "an IP address or block such as 10.0.0.0/8 or 2001:db8::/32";
        return type(expected, MAX_LENGTH, "[0-9A-Fa-f:.]+(?:/[0-9]{1,3})?", text -> {
            try {
                return Cidr.parse(text);
            } catch (IllegalArgumentException refused) {
                throw new Refused("not a block of addresses", refused.getMessage());
            }
        });
    }

    private static InetSocketAddress parse(String text, int minPort, String expected) throws Refused {
        int port = port(text, minPort, expected);
        return new InetSocketAddress(address(text.substring(0, text.lastIndexOf(':')), expected), port);
    }

    private static int port(String text, int minPort, String expected) throws Refused {
        String portText = text.substring(text.lastIndexOf(':') + 1);
        int port = Integer.parseInt(portText);
        if (port < minPort || port > MAX_PORT || (portText.length() > 1 && portText.startsWith("0"))) {
            throw new Refused("port out of range", expected);
        }
        return port;
    }

    private static InetAddress address(String text, String expected) throws Refused {
        if (text.equalsIgnoreCase(LOCALHOST)) {
            return IpLiteral.ofBytes(new byte[] {127, 0, 0, 1});
        }
        boolean bracketed = text.startsWith("[");
        InetAddress address = IpLiteral.parseOrNull(bracketed ? text.substring(1, text.length() - 1) : text);
        if (address == null) {
            throw bracketed || isNumber(text)
                    ? new Refused("not an IP address", expected)
                    : new Refused("host name", expected);
        }
        return address;
    }

    private static boolean isNumber(String text) {
        return text.chars().allMatch(c -> c == '.' || (c >= '0' && c <= '9'));
    }
}
