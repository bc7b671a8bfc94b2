package io.millrace.proxy.config.value;

import io.millrace.healthcheck.probe.UnixAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** The address of an endpoint, in which port 0 stands for the port that the client has connected to. */
@NullMarked
public final class EndpointAddress {

    private EndpointAddress() {}

    public static boolean lacksPort(InetSocketAddress address) {
        return address.getPort() == 0 && !UnixAddress.isUnix(address);
    }

    /** Where to connect for a client of {@code listenerPort}. The address must be resolved. */
    public static InetSocketAddress at(InetSocketAddress address, int listenerPort) {
        return lacksPort(address) ? new InetSocketAddress(address.getAddress(), listenerPort) : address;
    }

    /** Its name in the admin API, in metrics and in session tables. */
    public static String text(InetSocketAddress address) {
        if (address.isUnresolved()) {
            return text(address.getHostString(), address.getPort());
        }
        String text = IpLiteral.textWithPort(address);
        return lacksPort(address) ? text.substring(0, text.lastIndexOf(':')) : text;
    }

    public static String text(String host, int port) {
        return port == 0 ? host : host + ":" + port;
    }
}
