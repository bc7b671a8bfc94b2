package io.millrace.proxy.feature.ha;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Finds the virtual addresses on this machine's interfaces. */
@NullMarked
final class HeldAddresses {

    private HeldAddresses() {}

    /**
     * In the order of {@code ha.addresses}. One of a VRRP instance counts only where Keepalived puts it. One that BGP
     * announces or that is on the loopback interface never leaves the machine, so it counts only while {@code ready}.
     */
    static List<InetAddress> onMachine(HaConfig ha, boolean ready) throws SocketException {
        if (ha.addresses().isEmpty()) {
            return List.of();
        }
        List<NetworkInterface> devices = NetworkInterface.networkInterfaces().toList();
        return ha.ips().stream()
                .filter(ip -> devices.stream().anyMatch(device -> holds(device, ip, ha, ready)))
                .toList();
    }

    private static boolean holds(NetworkInterface device, InetAddress ip, HaConfig ha, boolean ready) {
        HaConfig.Vrrp vrrp = ha.instanceOf(ip);
        boolean counts = vrrp == null
                ? ready || (ha.bgp() == null && device.inetAddresses().noneMatch(InetAddress::isLoopbackAddress))
                : vrrp.addressInterface().equals(device.getName())
                        || vrrp.options().stream().anyMatch(line -> line.startsWith("use_vmac"));
        return counts && device.inetAddresses().anyMatch(ip::equals);
    }
}
