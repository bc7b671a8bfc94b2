package io.millrace.sessionsync.engine;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Whether anybody listens where members are looked for.
 *
 * <p>Threading: a thread that may wait. Why: kernels take connections however busy their machines are, so that a node which is only slow to
 * answer is told from one that is not there.
 * <br>Errors: nobody is at an address that cannot be reached from here, such as one of IPv6 on a host without.
 */
final class Presence {

    private Presence() {}

    /** Connects to all at once, and says nothing; whether one was there in time. */
    static boolean anyAt(Collection<InetSocketAddress> addresses, int withinMillis) {
        List<SocketChannel> knocking = new ArrayList<>();
        try (Selector selector = Selector.open()) {
            for (InetSocketAddress address : addresses) {
                knock(address, selector, knocking);
            }
            return anyOpens(selector, knocking, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(withinMillis));
        } catch (IOException noDescriptors) {
            return false;
        } finally {
            knocking.forEach(Presence::close);
        }
    }

    /** Whether the machine at an address replies that nobody listens there. */
    static boolean refuses(InetSocketAddress address, int withinMillis) {
        try (SocketChannel channel = SocketChannel.open()) {
            channel.socket().connect(address, withinMillis);
            return false;
        } catch (IOException failed) {
            return failed instanceof ConnectException;
        }
    }

    private static void knock(InetSocketAddress address, Selector selector, List<SocketChannel> knocking)
            throws IOException {
        SocketChannel channel = SocketChannel.open();
        knocking.add(channel);
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_CONNECT);
        try {
            channel.connect(address);
        } catch (IOException | UnsupportedAddressTypeException | UnresolvedAddressException noWay) {
            leave(channel, knocking);
        }
    }

    private static boolean anyOpens(Selector selector, List<SocketChannel> knocking, long endNanos) throws IOException {
        while (!knocking.isEmpty() && endNanos - System.nanoTime() > 0) {
            selector.select(1 + TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime()));
            for (SelectionKey key : selector.selectedKeys()) {
                SocketChannel channel = (SocketChannel) key.channel();
                try {
                    if (channel.finishConnect()) {
                        return true;
                    }
                } catch (IOException nobody) {
                    leave(channel, knocking);
                }
            }
            selector.selectedKeys().clear();
        }
        return false;
    }

    private static void leave(SocketChannel channel, List<SocketChannel> knocking) {
        knocking.remove(channel);
        close(channel);
    }

    private static void close(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException ignored) {
            // It is gone then.
        }
    }
}
