package io.millrace.proxy.net.socket;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;

/** The addresses of this machine. */
final class LocalAddresses {

    /** More than a machine has as a rule; each costs a socket on every worker. */
    private static final int MOST = 64;

    private LocalAddresses() {}

    /**
     * Those of the family of {@code wildcard} that it stands for; none where the system does not tell. Limits: {@value #MOST}.
     *
     * <p>Those of one link are left out, since a route to their client leads over that link, and with it to the same address.
     */
    static List<InetAddress> of(InetAddress wildcard) {
        try {
            return NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(each -> each.getClass() == wildcard.getClass() && !each.isLinkLocalAddress())
                    .distinct()
                    .limit(MOST)
                    .toList();
        } catch (SocketException untold) {
            return List.of();
        }
    }
}
