package io.millrace.proxy.config.value;

import io.millrace.healthcheck.probe.UnixAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/**
 * Formats client addresses as RFC 5952 recommends: {@code ::1}, not {@code 0:0:0:0:0:0:0:1}.
 *
 * <p>Endpoint names must stay with {@link IpLiteral#text}, because cookies, sessions, metric labels and admin routes are made from them.
 */
@NullMarked
public final class ClientAddress {
    private static final int GROUPS = 8;

    private ClientAddress() {}

    /** The address without its zone. */
    public static String text(InetAddress address) {
        return address instanceof Inet6Address ? compressed(address.getAddress()) : address.getHostAddress();
    }

    /** Address and port, with brackets around an IPv6 address. */
    public static String textWithPort(InetSocketAddress address) {
        if (UnixAddress.isUnix(address)) {
            return address.getHostString();
        }
        String text = text(address.getAddress());
        return (address.getAddress() instanceof Inet6Address ? "[" + text + "]" : text) + ":" + address.getPort();
    }

    /** Replaces the first longest run of two or more zero groups with {@code ::}. */
    private static String compressed(byte[] address) {
        int gapStart = GROUPS;
        int gapEnd = GROUPS;
        int zeros = 0;
        for (int i = 0; i < GROUPS; i++) {
            zeros = group(address, i) == 0 ? zeros + 1 : 0;
            if (zeros > 1 && zeros > gapEnd - gapStart) {
                gapEnd = i + 1;
                gapStart = gapEnd - zeros;
            }
        }
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < GROUPS; i++) {
            if (i == gapStart) {
                text.append("::");
            } else if (i < gapStart || i >= gapEnd) {
                text.append(i == 0 || i == gapEnd ? "" : ":").append(Integer.toHexString(group(address, i)));
            }
        }
        return text.toString();
    }

    private static int group(byte[] address, int index) {
        return (address[2 * index] & 0xff) << 8 | (address[2 * index + 1] & 0xff);
    }
}
