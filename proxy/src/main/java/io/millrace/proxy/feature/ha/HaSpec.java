package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Quantities;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.AdminSpec;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.MachineTypes;
import io.millrace.proxy.feature.ha.HaConfig.VirtualAddress;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The keys of {@code ha}. Their forms are strict, because the values go into Keepalived's and BIRD's files. */
@NullMarked
final class HaSpec {
    private static final int MAX_ITEMS = 64;
    private static final long MAX_AS = 0xFFFF_FFFEL;
    private static final String VIRTUAL_EXPECTED =
            "an IP address with an optional prefix length, such as 192.0.2.10/24";
    private static final String AS_EXPECTED = "an AS number 1.." + MAX_AS;

    private static final ScalarType<Long> AS_NUMBER = new ScalarType<>(
            AS_EXPECTED,
            Set.of(Tag.INT),
            Scalars.wholeSchema(1, MAX_AS),
            text -> Scalars.inRange(Quantities.whole(text, AS_EXPECTED), 1, MAX_AS, AS_EXPECTED));

    private static final Key<List<Located<VirtualAddress>>> ADDRESSES = Key.required(
            "addresses",
            ListType.of(
                    "addresses",
                    Scalars.text(
                                    VIRTUAL_EXPECTED,
                                    MachineTypes.MAX_ADDRESS_LENGTH,
                                    MachineTypes.IP_FORM + "(?:/[0-9]{1,3})?",
                                    HaSpec::virtual)
                            .expanding(Variables.Scope.ANYWHERE),
                    1,
                    MAX_ITEMS),
            "Virtual IP addresses. Listeners can bind them while another node holds them");

    private static final VrrpSpec INSTANCES = new VrrpSpec(ADDRESSES.type());
    private static final Key<List<Located<Values>>> VRRP = INSTANCES.key;

    private static final Key<Long> LOCAL_AS = Key.required("local-as", AS_NUMBER, "AS number of this node");
    private static final Key<InetAddress> BGP_ROUTER_ID = Key.optional(
            "router-id",
            MachineTypes.IP,
            "the machine's lowest IPv4 address that is not virtual",
            "BGP router ID, as an IPv4 address");
    private static final Key<InetAddress> NEIGHBOR_ADDRESS =
            Key.required("address", MachineTypes.IP, "Address of a directly connected router");
    private static final Key<Long> NEIGHBOR_AS = Key.required("as", AS_NUMBER, "AS number of the router");
    private static final Key<List<Located<Values>>> NEIGHBORS = Key.required(
            "neighbors",
            ListType.of("neighbors", new Section(List.of(NEIGHBOR_ADDRESS, NEIGHBOR_AS)), 1, MAX_ITEMS),
            "Routers to announce the addresses to; each gets those of its own address family");
    private static final Key<Duration> BFD = Key.optional(
            "bfd",
            Scalars.offOrDuration("10ms", "10s"),
            "off",
            "BFD interval, such as 100ms. The router withdraws a node after three missed packets");
    private static final Key<Values> BGP = Key.optional(
            "bgp",
            new Section(List.of(LOCAL_AS, BGP_ROUTER_ID, NEIGHBORS, BFD)),
            "none",
            "Active nodes behind an ECMP router, with BIRD");

    private static final Key<List<Located<String>>> TRACK = Key.optional(
            "track",
            ListType.of("pools", Scalars.name("a pool"), 0, MAX_ITEMS),
            "all pools together",
            "Give the addresses up while one of these pools has no endpoint here and has one at a peer; [] for never");

    static final Key<Values> HA = Key.optional(
            "ha",
            new Section(List.of(ADDRESSES, TRACK, VRRP, BGP)),
            "none",
            "Virtual addresses that Keepalived or BIRD moves between nodes");

    private HaSpec() {}

    private static VirtualAddress virtual(String text) throws Refused {
        int slash = text.indexOf('/');
        InetAddress ip = MachineTypes.unicast(slash < 0 ? text : text.substring(0, slash), VIRTUAL_EXPECTED);
        int bits = ip.getAddress().length * Byte.SIZE;
        return new VirtualAddress(
                ip, slash < 0 ? bits : Scalars.whole(text.substring(slash + 1), 1, bits, "a prefix length 1.." + bits));
    }

    static HaConfig build(@Nullable Values ha) {
        if (ha == null) {
            return HaConfig.NONE;
        }

        Values bgp = ha.of(BGP);
        return new HaConfig(
                values(ha.items(ADDRESSES)),
                INSTANCES.build(ha.items(VRRP), values(ha.items(ADDRESSES))),
                bgp == null ? null : bgp(bgp),
                ha.says(TRACK) ? values(ha.items(TRACK)) : null);
    }

    private static HaConfig.Bgp bgp(Values bgp) {
        List<HaConfig.Neighbor> neighbors = values(bgp.items(NEIGHBORS)).stream()
                .map(each -> new HaConfig.Neighbor(each.of(NEIGHBOR_ADDRESS), each.of(NEIGHBOR_AS)))
                .toList();
        return new HaConfig.Bgp(bgp.of(LOCAL_AS), bgp.of(BGP_ROUTER_ID), neighbors, bgp.of(BFD));
    }

    static <T> List<T> values(List<Located<T>> items) {
        return items.stream().map(Located::value).toList();
    }

    /** Checks the rules between the keys, and that {@code /ready} can be reached. */
    static void check(Values root, Reading reading) {
        Values ha = root.of(HA);
        if (ha == null) {
            return;
        }
        List<Located<VirtualAddress>> addresses = CrossChecks.present(ha.items(ADDRESSES));
        CrossChecks.refuseRepeated("address", addresses, each -> IpLiteral.text(each.ip()), reading);
        checkTrack(
                CrossChecks.present(ha.items(TRACK)),
                ConfigSpec.poolNames(root),
                CrossChecks.namesOf(
                        CrossChecks.present(root.items(ConfigSpec.POOLS)), pool -> !pool.says(PoolSpec.HEALTH_CHECK)),
                root.says(ConfigSpec.CLUSTER),
                reading);
        if (ha.of(VRRP) != null) {
            INSTANCES.check(CrossChecks.present(ha.items(VRRP)), addresses, reading);
        }
        if (ha.of(BGP) != null) {
            checkBgp(ha.of(BGP), addresses, reading);
        }
        if (ha.of(VRRP) != null || ha.of(BGP) != null) {
            checkAdmin(root, reading);
        }
    }

    private static void checkTrack(
            List<Located<String>> track, List<String> pools, Set<String> unchecked, boolean cluster, Reading reading) {
        CrossChecks.refuseRepeated("pool", track, pool -> pool, reading);
        track.stream().filter(pool -> !pools.contains(pool.value())).forEach(pool -> {
            if (pool.value().matches("off|none|false|no")) {
                reading.refuse(pool.spot(), "not a pool (expected: pool names, or [] to track none)");
            } else {
                reading.refuse(pool.spot(), Refused.unknown("pool", pools), pool.value());
            }
        });
        track.stream()
                .filter(pool -> unchecked.contains(pool.value()))
                .forEach(pool -> reading.warn(
                        pool.spot(),
                        "pool " + pool.value() + " has no health-check, so a loss of its endpoints may go unnoticed"));
        if (!track.isEmpty() && !cluster) {
            reading.refuse(
                    track.get(0).spot(), "track compares this node with its peers (expected: a cluster section)");
        }
    }

    private static void checkBgp(Values bgp, List<Located<VirtualAddress>> addresses, Reading reading) {
        InetAddress routerId = bgp.of(BGP_ROUTER_ID);
        if (routerId != null && !(routerId instanceof Inet4Address)) {
            reading.refuse(bgp.located(BGP_ROUTER_ID).spot(), "not a router ID (expected: an IPv4 address)");
        }
        List<Located<InetAddress>> routers =
                CrossChecks.said(CrossChecks.present(bgp.items(NEIGHBORS)), NEIGHBOR_ADDRESS);
        CrossChecks.refuseRepeated("neighbor", routers, IpLiteral::text, reading);
        for (Located<InetAddress> router : routers) {
            if (router.value().isLinkLocalAddress() && !(router.value() instanceof Inet4Address)) {
                reading.refuse(router.spot(), "a link-local neighbor (expected: the router's global IPv6 address)");
            }
        }
        if (routers.isEmpty() || routers.size() < bgp.items(NEIGHBORS).size()) {
            return;
        }
        for (Located<VirtualAddress> address : addresses) {
            boolean ipv4 = address.value().ip() instanceof Inet4Address;
            if (routers.stream().noneMatch(router -> router.value() instanceof Inet4Address == ipv4)) {
                reading.refuse(
                        address.spot(),
                        "no neighbor to announce this address to (expected: an " + (ipv4 ? "IPv4" : "IPv6")
                                + " address in bgp.neighbors)");
            }
        }
    }

    private static void checkAdmin(Values root, Reading reading) {
        Spot spot = root.located(HA).spot();
        String why = "vrrp and bgp follow /ready of the admin API, ";
        if (!root.says(ConfigSpec.ADMIN)) {
            reading.refuse(spot, why + "which is off (expected: an admin section, such as admin: {})");
            return;
        }
        Values admin = root.of(ConfigSpec.ADMIN);
        if (admin == null) {
            return;
        }
        InetSocketAddress bind = admin.of(AdminSpec.BIND);
        if (bind != null && bind.getPort() == 0) {
            reading.refuse(spot, why + "whose port is 0 (expected: a fixed port in admin.bind)");
        }
        if (AdminSpec.requiresClientCertificate(admin)) {
            reading.refuse(
                    spot,
                    why + "which requires a client certificate (expected: admin.token-file, which makes it optional)");
        }
    }
}
