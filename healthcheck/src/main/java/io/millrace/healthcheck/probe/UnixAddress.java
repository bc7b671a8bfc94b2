package io.millrace.healthcheck.probe;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * The path of a Unix socket in the form of an {@link InetSocketAddress}, so that it can name a {@link Target}, an
 * endpoint or a listener.
 *
 * <p>The host name is {@code unix:PATH} and the port is 0. Since {@code equals} ignores the name, the IP address is a
 * hash of the path. It lies in 100::/8, which is reserved and not routed (RFC 4291, section 4).
 */
@NullMarked
public final class UnixAddress {

    public static final String PREFIX = "unix:";

    /** Stands in for the socket in a Host header and in TLS. */
    public static final String HOST = "localhost";

    private UnixAddress() {}

    public static InetSocketAddress of(String path) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(path.getBytes(StandardCharsets.UTF_8));
            hash[0] = 1;
            return new InetSocketAddress(InetAddress.getByAddress(PREFIX + path, Arrays.copyOf(hash, 16)), 0);
        } catch (NoSuchAlgorithmException | UnknownHostException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /** Allocates nothing for an address with a port. */
    public static boolean isUnix(InetSocketAddress address) {
        return address.getPort() == 0
                && address.getAddress() instanceof Inet6Address
                && address.getHostString().startsWith(PREFIX);
    }

    /** Uses {@code toString}, which has the name and never looks one up. */
    public static boolean isUnix(InetAddress address) {
        return address instanceof Inet6Address && address.toString().startsWith(PREFIX);
    }

    /** The path of an address that {@link #of} has made. */
    public static String path(InetSocketAddress address) {
        return address.getHostString().substring(PREFIX.length());
    }
}
