package io.millrace.proxy.config.value;

import io.millrace.healthcheck.probe.UnixAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/**
 * An IP address written as text, never a name: read and written, and nothing here asks a resolver.
 *
 * <p>Why: {@link InetAddress#getByName} also takes {@code 127.1} and {@code 010.0.0.1}, which readers understand in
 * different ways.
 */
public final class IpLiteral {
    private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern V4 = Pattern.compile(OCTET + "(?:\\." + OCTET + "){3}");
    private static final String GROUP = "[0-9A-Fa-f]{0,4}";
    private static final Pattern V6_GROUPS =
            Pattern.compile("(?:" + GROUP + ":){2,8}(?:" + GROUP + "|" + V4.pattern() + ")");

    private IpLiteral() {}

    /** The address without brackets and scope, IPv4 for an IPv4-mapped one; null when the text is no address. */
    public static InetAddress parseOrNull(String text) {
        if (text.indexOf(':') < 0) {
            return ipv4OrNull(text);
        }
        if (!V6_GROUPS.matcher(text).matches()) {
            return null;
        }
        try {
            return InetAddress.getByName(text);
        } catch (UnknownHostException notAnAddress) {
            return null;
        }
    }

    /** Accepts what {@link #V4} does. A file may have 100,000 addresses, and the pattern is several times slower. */
    private static InetAddress ipv4OrNull(String text) {
        byte[] bytes = new byte[4];
        int at = 0;
        for (int part = 0; part < bytes.length; part++) {
            if (part > 0 && !text.startsWith(".", at++)) {
                return null;
            }
            int start = at;
            int value = 0;
            while (at < text.length() && value <= 255 && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
                value = value * 10 + text.charAt(at++) - '0';
            }
            if (at == start || value > 255 || (text.charAt(start) == '0' && at > start + 1)) {
                return null;
            }
            bytes[part] = (byte) value;
        }
        return at == text.length() ? ofBytes(bytes) : null;
    }

    /** The address as text, without the zone of an IPv6 address, which means something on this machine only. */
    public static String text(InetAddress address) {
        String text = address.getHostAddress();
        int zone = text.indexOf('%');
        return zone < 0 ? text : text.substring(0, zone);
    }

    /** Address and port as text, as in a Host field. */
    public static String textWithPort(InetSocketAddress address) {
        if (UnixAddress.isUnix(address)) {
            return address.getHostString();
        }
        String text = text(address.getAddress());
        return (text.indexOf(':') < 0 ? text : "[" + text + "]") + ":" + address.getPort();
    }

    /** The address of 4 or 16 bytes, IPv4 for an IPv4-mapped one. */
    public static InetAddress ofBytes(byte[] address) {
        try {
            return InetAddress.getByAddress(address);
        } catch (UnknownHostException wrongLength) {
            throw new IllegalArgumentException(
                    "address of " + address.length + " bytes (expected: 4 or 16)", wrongLength);
        }
    }
}
