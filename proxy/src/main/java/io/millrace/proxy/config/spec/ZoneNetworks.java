package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.config.value.NamedNetworks;
import io.millrace.proxy.config.value.NetworkList;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The key {@code network} of a zone, and its warnings: an endpoint outside it, an overlap with another zone, a subnet
 * that is nearly full. The key has no effect on traffic. Host names are not resolved, and so not checked.
 */
@NullMarked
final class ZoneNetworks {
    static final Key<List<Located<Cidr>>> NETWORK = Key.optional(
            "network",
            NetworkList.ofBlocks(1, 1000),
            "none",
            "The zone's subnets. `check` warns of endpoints outside them, overlaps and subnets that are nearly full");

    private static final int NEARLY_FULL_PERCENT = 80;
    /** A larger subnet cannot be filled by the endpoints of one file. */
    private static final int MAX_FILLABLE_HOST_BITS = 16;

    private final Reading reading;
    private final List<Subnet> subnets = new ArrayList<>();
    private final NavigableSet<BigInteger> allAddresses = new TreeSet<>();

    private record Subnet(String zone, Cidr block, Spot spot, BigInteger first, int hostBits) {
        Subnet(String zone, Cidr block, Spot spot) {
            this(
                    zone,
                    block,
                    spot,
                    number(block.network()),
                    8 * block.network().getAddress().length - block.prefixBits());
        }

        /** The address after the last one. */
        BigInteger end() {
            return first.add(BigInteger.ONE.shiftLeft(hostBits));
        }

        String text() {
            return ClientAddress.text(block.network()) + "/" + block.prefixBits();
        }
    }

    private ZoneNetworks(Reading reading) {
        this.reading = reading;
    }

    static void check(List<Located<Values>> pools, Reading reading) {
        if (pools.stream().noneMatch(pool -> pool.value().says(PoolSpec.ZONES))) {
            return;
        }
        List<Values> zones = pools.stream()
                .flatMap(pool -> CrossChecks.present(PoolSpec.zones(pool.value())).stream())
                .map(Located::value)
                .toList();
        // Warnings are shown only for a file without problems.
        if (reading.clean() && zones.stream().anyMatch(zone -> zone.says(NETWORK))) {
            ZoneNetworks networks = new ZoneNetworks(reading);
            zones.forEach(networks::addZone);
            networks.checkOverlaps();
            networks.checkFill();
        }
    }

    /** IPv6 addresses sort after all IPv4 addresses. */
    private static BigInteger number(InetAddress address) {
        BigInteger number = new BigInteger(1, address.getAddress());
        return address.getAddress().length == 4 ? number : number.setBit(128);
    }

    private void addZone(Values zone) {
        List<Located<InetSocketAddress>> endpoints =
                CrossChecks.said(zone.items(PoolSpec.ENDPOINTS), PoolSpec.ADDRESS).stream()
                        .filter(endpoint -> !endpoint.value().isUnresolved() && !UnixAddress.isUnix(endpoint.value()))
                        .toList();
        NavigableSet<BigInteger> outside = new TreeSet<>();
        endpoints.forEach(endpoint -> outside.add(number(endpoint.value().getAddress())));
        allAddresses.addAll(outside);
        List<Subnet> own = zone.items(NETWORK).stream()
                .map(block -> new Subnet(zone.of(PoolSpec.ZONE_NAME), block.value(), block.spot()))
                .toList();
        if (own.isEmpty()) {
            return;
        }
        subnets.addAll(own);
        own.forEach(subnet -> outside.subSet(subnet.first(), subnet.end()).clear());
        String expected = describe(own.get(0)) + (own.size() > 1 ? " or the zone's other blocks" : "");
        for (Located<InetSocketAddress> endpoint : endpoints) {
            if (outside.contains(number(endpoint.value().getAddress()))) {
                reading.warn(
                        endpoint.spot(),
                        "endpoint %s is outside the network of zone %s (expected: an address in %s)"
                                .formatted(
                                        ClientAddress.textWithPort(endpoint.value())
                                                .replaceFirst(":0$", ""),
                                        own.get(0).zone(),
                                        expected));
            }
        }
    }

    /** Blocks are nested or disjoint, so each is compared with the largest one around it. Zones of one name are one place. */
    private void checkOverlaps() {
        subnets.sort(Comparator.comparing(Subnet::first).thenComparing(Subnet::hostBits, Comparator.reverseOrder()));
        Subnet outer = subnets.get(0);
        for (Subnet subnet : subnets) {
            if (subnet.first().compareTo(outer.end()) >= 0) {
                outer = subnet;
            } else if (!subnet.zone().equals(outer.zone())) {
                reading.warn(
                        subnet.spot(),
                        "%s of zone %s overlaps %s of zone %s on %s (expected: separate networks)"
                                .formatted(
                                        describe(subnet),
                                        subnet.zone(),
                                        describe(outer),
                                        outer.zone(),
                                        reading.lineOf(outer.spot())));
            }
        }
    }

    /** Counts the endpoints of all pools. A block of one or two addresses lists hosts, and is meant to be full. */
    private void checkFill() {
        Set<Cidr> seen = new HashSet<>();
        for (Subnet subnet : subnets) {
            if (subnet.hostBits() < 2 || subnet.hostBits() > MAX_FILLABLE_HOST_BITS || !seen.add(subnet.block())) {
                continue;
            }
            int used = allAddresses.subSet(subnet.first(), subnet.end()).size();
            int usable = Math.max(used, (1 << subnet.hostBits()) - 2);
            if (100 * used >= NEARLY_FULL_PERCENT * usable) {
                reading.warn(
                        subnet.spot(),
                        "subnet %s of zone %s is nearly full: endpoints use %d of its %d host addresses"
                                .formatted(describe(subnet), subnet.zone(), used, usable));
            }
        }
    }

    private String describe(Subnet subnet) {
        String name = NamedNetworks.of(reading).nameAt(subnet.spot());
        return name == null ? subnet.text() : subnet.text() + " (" + name + ")";
    }
}
