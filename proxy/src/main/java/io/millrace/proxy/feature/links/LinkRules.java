package io.millrace.proxy.feature.links;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.spec.ViaSpec;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Checks the links of a file, and that each {@code via} names links that exist and can reach its endpoints. */
@NullMarked
final class LinkRules {
    private final Reading reading;
    private final Map<String, Values> links = new LinkedHashMap<>();

    /** False if a link was refused before its name was known, so that an unknown name may be that link's. */
    private final boolean allNamed;

    private LinkRules(Values root, Reading reading) {
        this.reading = reading;
        List<Located<Values>> present = CrossChecks.present(root.items(LinkSpec.LINKS));
        List<Located<String>> names = CrossChecks.said(present, LinkSpec.NAME);
        CrossChecks.refuseRepeated("name", names, Function.identity(), reading);
        for (Located<Values> link : present) {
            CrossChecks.refuseRepeated("address", sources(link.value()), IpLiteral::text, reading);
            LinkCheckSpec.check(link.value(), reading);
            if (link.value().of(LinkSpec.NAME) != null) {
                links.putIfAbsent(link.value().of(LinkSpec.NAME), link.value());
            }
        }
        allNamed = names.size() == root.items(LinkSpec.LINKS).size()
                && (!root.says(LinkSpec.LINKS) || root.of(LinkSpec.LINKS) != null);
    }

    static void check(Values root, Reading reading) {
        LinkRules rules = new LinkRules(root, reading);
        CrossChecks.present(root.items(ConfigSpec.POOLS)).forEach(pool -> rules.checkPool(pool.value()));
    }

    private void checkPool(Values pool) {
        if (!pool.says(ViaSpec.OF_POOL) && !PoolSpec.hasZones(pool)) {
            return;
        }
        checkNames(pool.of(ViaSpec.OF_POOL));
        for (Located<Values> zone : CrossChecks.present(PoolSpec.zones(pool))) {
            checkNames(zone.value().of(ViaSpec.OF_ZONE));
            Values via = ViaSpec.of(pool, zone.value());
            if (via != null) {
                List<Located<Values>> endpoints =
                        CrossChecks.present(zone.value().items(PoolSpec.ENDPOINTS));
                CrossChecks.said(endpoints, PoolSpec.ADDRESS).forEach(endpoint -> checkFamily(via, endpoint));
            }
        }
    }

    private void checkNames(@Nullable Values via) {
        if (via == null) {
            return;
        }
        List<Located<String>> names = new ArrayList<>(CrossChecks.present(via.items(ViaSpec.PRIMARY)));
        names.addAll(CrossChecks.present(via.items(ViaSpec.BACKUP)));
        CrossChecks.refuseRepeated("link", names, Function.identity(), reading);
        Refused unknown = links.isEmpty()
                ? new Refused("unknown link", "a link defined under the top-level key links")
                : Refused.unknown("link", links.keySet());
        names.stream()
                .filter(name -> allNamed && !links.containsKey(name.value()))
                .forEach(name -> reading.refuse(name.spot(), unknown, name.value()));
        warnOfMixedBandwidths(via, ViaSpec.PRIMARY);
        if (!ViaSpec.listed(via)) {
            warnOfMixedBandwidths(via, ViaSpec.BACKUP);
        }
    }

    private void warnOfMixedBandwidths(Values via, Key<List<Located<String>>> role) {
        List<Values> named = named(via, role);
        long rated =
                named.stream().filter(link -> link.says(LinkSpec.BANDWIDTH)).count();
        if (rated > 0 && rated < named.size()) {
            reading.warn(
                    via.located(role).spot(),
                    "only some of these links have a bandwidth, so all get an equal share of the connections");
        }
    }

    private void checkFamily(Values via, Located<InetSocketAddress> endpoint) {
        InetAddress address = endpoint.value().getAddress();
        List<Values> primary = named(via, ViaSpec.PRIMARY);
        if (address == null
                || primary.isEmpty()
                || primary.size() < via.items(ViaSpec.PRIMARY).size()) {
            return;
        }
        String family = address instanceof Inet6Address ? "IPv6" : "IPv4";
        if (primary.stream().noneMatch(link -> reaches(link, address))) {
            reading.refuse(
                    endpoint.spot(),
                    "no primary link can reach this " + family + " endpoint (expected: an " + family
                            + " source address on one of them)");
            return;
        }
        List<Values> all = new ArrayList<>(primary);
        all.addAll(named(via, ViaSpec.BACKUP));
        all.stream()
                .filter(link -> !reaches(link, address))
                .forEach(link -> reading.warn(
                        link.located(LinkSpec.SOURCE).spot(),
                        "link " + link.of(LinkSpec.NAME) + " has no " + family + " source address, so " + family
                                + " endpoints do not use it"));
    }

    private List<Values> named(Values via, Key<List<Located<String>>> role) {
        return via.items(role).stream()
                .map(name -> links.get(name.value()))
                .filter(Objects::nonNull)
                .toList();
    }

    /** A refused source address may be of either family. */
    static boolean reaches(Values link, InetAddress address) {
        List<Located<InetAddress>> sources = link.items(LinkSpec.SOURCE);
        return sources.isEmpty()
                || sources.stream()
                        .anyMatch(source ->
                                source.value() == null || source.value().getClass() == address.getClass());
    }

    private static List<Located<InetAddress>> sources(Values link) {
        return CrossChecks.present(link.items(LinkSpec.SOURCE));
    }
}
