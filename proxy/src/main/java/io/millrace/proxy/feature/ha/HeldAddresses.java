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

    /** In the order of {@code ha.addresses}. One of a VRRP instance counts only where Keepalived puts it. */
    static List<InetAddress> onMachine(HaConfig ha) throws SocketException {
        if (ha.addresses().isEmpty()) {
            return List.of();
        }
        List<NetworkInterface> devices = NetworkInterface.networkInterfaces().toList();
        return ha.ips().stream()
                .filter(ip -> devices.stream().anyMatch(device -> holds(device, ip, ha)))
                .toList();
    }

    private static boolean holds(NetworkInterface device, InetAddress ip, HaConfig ha) {
        HaConfig.Vrrp vrrp = ha.instanceOf(ip);
        boolean counts = vrrp == null
                || vrrp.addressInterface().equals(device.getName())
                || vrrp.options().stream().anyMatch(line -> line.startsWith("use_vmac"));
        return counts && device.inetAddresses().anyMatch(ip::equals);
    }
}
