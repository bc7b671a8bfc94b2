package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.VirtualAddresses;
import io.millrace.proxy.config.WarmUpMode;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The virtual addresses in front of all nodes, and how Keepalived or BIRD moves them.
 *
 * @param track the pools for which a node gives the addresses up; null for the loss of all pools together
 */
@NullMarked
public record HaConfig(
        List<VirtualAddress> addresses,
        List<Vrrp> vrrp,
        @Nullable Bgp bgp,
        @Nullable List<String> track) implements VirtualAddresses, WarmUpMode.Standby {

    /** A command that stays one quoted word in Keepalived's file. */
    public static final String COMMAND_FORM = "/[\\w ./:=,@+-]+";

    /** The settings that are copied to Keepalived's file. Each stays one line, and is no include or condition. */
    public static final String OPTION_FORM = "no_accept|check_unicast_src|dont_track_primary|vmac_xmit_base"
            + "|use_vmac( [\\w.-]{1,15})?|preempt_delay [0-9]{1,3}"
            + "|(track_interface|(virtual|static)_(routes|rules)|static_ipaddress) (?!include)[\\w:][\\w ./:-]{0,255}";

    /** For a file without an {@code ha} section. */
    public static final HaConfig NONE = new HaConfig(List.of(), List.of(), null, List.of());

    public HaConfig {
        addresses = List.copyOf(addresses);
    }

    public static HaConfig of(Config config) {
        return Objects.requireNonNullElse(config.find(HaConfig.class), NONE);
    }

    @Override
    public boolean takesOver() {
        return !equals(NONE);
    }

    @Override
    public List<InetAddress> ips() {
        return addresses.stream().map(VirtualAddress::ip).toList();
    }

    /** The VRRP instance that moves an address; null if there is none. */
    @Nullable
    Vrrp instanceOf(InetAddress ip) {
        return vrrp.stream()
                .filter(instance ->
                        instance.addresses().stream().anyMatch(each -> each.ip().equals(ip)))
                .findFirst()
                .orElse(null);
    }

    /** An address with the prefix length of its network. */
    public record VirtualAddress(InetAddress ip, int prefixBits) {
        @Override
        public String toString() {
            return IpLiteral.text(ip) + "/" + prefixBits;
        }
    }

    /**
     * One VRRP instance.
     *
     * @param peers the other nodes' addresses for unicast; empty for multicast
     * @param options further settings in keepalived.conf. An entry of a list follows the list's keyword
     */
    public record Vrrp(
            String interfaceName,
            int routerId,
            int priority,
            Duration interval,
            boolean preempt,
            List<InetAddress> peers,
            List<VirtualAddress> addresses,
            String addressInterface,
            @Nullable FileRef passwordFile,
            AuthType authType,
            @Nullable String syncGroup,
            List<String> options) {}

    /** How VRRP version 2 uses its password. */
    public enum AuthType {
        PASS,
        AH
    }

    /**
     * The BGP sessions of this node.
     *
     * @param routerId null to let BIRD choose
     * @param bfd the BFD interval; null for no BFD
     */
    public record Bgp(
            long localAs,
            @Nullable InetAddress routerId,
            List<Neighbor> neighbors,
            @Nullable Duration bfd) {}

    /** A router that is told about the addresses of its own family. */
    public record Neighbor(InetAddress address, long as) {}
}
