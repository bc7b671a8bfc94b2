package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.server.DnsPredecessor;
import io.millrace.gtm.server.DnsServer;
import io.millrace.gtm.server.DnsSockets;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The DNS server's sockets in an upgrade. Queries have no state, so the old process does not pause: it answers until the
 * release, for a moment together with the successor.
 */
@NullMarked
final class DnsUpgrade implements DnsPredecessor {

    private static final String TCP = "dns-tcp";
    private static final String UDP = "dns-udp";

    private final Inheritance inheritance;

    DnsUpgrade(Inheritance inheritance) {
        this.inheritance = inheritance;
    }

    static void offer(DnsServer server, TransferSink successor) throws IOException {
        for (Map.Entry<InetSocketAddress, DnsSockets> each : server.share().entrySet()) {
            DnsSockets sockets = each.getValue();
            successor.send(InheritedSockets.offer(
                    InheritedSockets.key(TCP, each.getKey()), false, sockets.bound(), List.of(sockets.tcp())));
            successor.send(InheritedSockets.offer(
                    InheritedSockets.key(UDP, each.getKey()), true, sockets.bound(), sockets.udp()));
        }
    }

    @Override
    public @Nullable DnsSockets take(InetSocketAddress configured) {
        InheritedSockets sockets = inheritance.sockets();
        String tcp = InheritedSockets.key(TCP, configured);
        InetSocketAddress bound = sockets.bound(tcp);
        if (bound == null) {
            return null;
        }
        List<Integer> udp = sockets.take(InheritedSockets.key(UDP, configured)).get(0);
        return new DnsSockets(bound, sockets.take(tcp).get(0).get(0), udp);
    }

    @Override
    public boolean overlaps(InetSocketAddress address) {
        return inheritance.sockets().overlaps(false, address)
                || inheritance.sockets().overlaps(true, address);
    }

    @Override
    public boolean covers(boolean udp, InetSocketAddress address) {
        return inheritance.sockets().covers(udp, address);
    }

    @Override
    public void onceServing(Runnable start) {
        inheritance.onceServing(start);
    }
}
