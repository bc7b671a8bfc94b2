package io.millrace.proxy.config.value;

import io.millrace.healthcheck.probe.Fallback;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint host {@code localhost}. It is one endpoint with the address 127.0.0.1, whose {@link Fallback} is {@code ::1}:
 * many servers that are told to listen on localhost bind only one of the two.
 */
@NullMarked
public final class Localhost {
    private static final String NAME = "localhost";
    private static final byte[] IPV4 = {127, 0, 0, 1};

    private static final Fallback FALLBACK = new Fallback(InetAddress.ofLiteral("::1"), null);

    private Localhost() {}

    /** 127.0.0.1, labelled with the name so that {@link #isAt} can tell it from the literal address. Nothing is looked up. */
    public static InetSocketAddress at(int port) {
        try {
            return new InetSocketAddress(InetAddress.getByAddress(NAME, IPV4), port);
        } catch (UnknownHostException wrongLength) {
            throw new AssertionError(wrongLength);
        }
    }

    /** Null for every other address. */
    public static @Nullable Fallback fallbackOf(InetSocketAddress address) {
        return isAt(address) ? FALLBACK : null;
    }

    /** Whether this is 127.0.0.1 by the name {@code localhost}, from {@link #at} or from the hosts file. */
    public static boolean isAt(InetSocketAddress address) {
        return IpLiteral.ofBytes(IPV4).equals(address.getAddress())
                && address.getHostString().equalsIgnoreCase(NAME);
    }
}
