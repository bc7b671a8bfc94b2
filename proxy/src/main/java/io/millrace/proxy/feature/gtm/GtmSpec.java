package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.config.schema.DeferredList;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Workload;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** The {@code gtm} section. Its address pools and services are read last, with the defaults that it sets for them. */
@NullMarked
public final class GtmSpec implements ValueType<GtmSpec.Parsed> {
    private static final int MAX_BINDS = 64;
    private static final int MAX_GEO_FILES = 8;
    private static final int DNS_PORT = 53;

    private static final Key<List<Located<InetSocketAddress>>> BIND = Key.optional(
            "bind",
            new ListType<>("addresses", bind(), 1, MAX_BINDS, true),
            "`:53`",
            "Where the DNS server listens, on UDP and TCP. The port is 53 unless one is given");
    private static final Key<List<Located<FileRef>>> GEOIP = Key.optional(
            "geoip",
            new ListType<>("files", new FileType(), 1, MAX_GEO_FILES, true),
            "none",
            "MMDB files with countries, continents or AS numbers. They are reloaded when they change");
    private static final Key<DownQuorum> DOWN_QUORUM = Key.withDefault(
            "down-quorum",
            DownQuorum.type(),
            "majority",
            "In a cluster, an address is down when at least this share of the reporting nodes sees it down");
    private static final Key<Node> POOLS = Key.optional(
            "address-pools",
            DeferredList.of("address pools", AddressPoolSpec.SECTION, 0, AddressPoolSpec.MAX_POOLS),
            "none",
            "The addresses of each site or region");
    private static final Key<Node> SERVICES = Key.optional(
            "services",
            DeferredList.of("services", GtmServiceSpec.SECTION, 0, GtmServiceSpec.MAX_SERVICES),
            "none",
            "Names that are answered by health and by the source of the query");

    private static final Section SECTION = new Section(List.of(
            BIND,
            GtmDefaults.TTL.top(),
            GtmDefaults.ANSWER.top(),
            GtmDefaults.MAX_ADDRESSES.top(),
            GtmDefaults.MIN_AVAILABLE.top(),
            GtmDefaults.HOLD_DOWN.top(),
            GtmDefaults.FAILBACK.top(),
            DOWN_QUORUM,
            GEOIP,
            DnsServerSpec.DOMAINS,
            POOLS,
            SERVICES,
            DnsServerSpec.RATE_LIMIT,
            DnsServerSpec.TCP,
            DnsServerSpec.QUERY_LOG));

    public static final Key<Parsed> GTM =
            Key.optional("gtm", new GtmSpec(), "none", "Global traffic manager: DNS failover between regions");

    /** The section as read. Its pools and services are complete only if the file has no problem. */
    public record Parsed(
            Values values,
            List<Located<InetSocketAddress>> binds,
            List<AddressPool> pools,
            Map<String, FileRef> caFiles,
            Map<String, Workload> capacities,
            Map<String, Workload> demands,
            List<GtmService> services) {

        public List<String> domainNames() {
            return CrossChecks.said(CrossChecks.present(values.items(DnsServerSpec.DOMAINS)), DomainSpec.NAME).stream()
                    .map(Located::value)
                    .toList();
        }

        GtmConfig build(NamePolicy names) {
            List<FileRef> geoFiles =
                    values.items(GEOIP).stream().map(Located::value).toList();
            return new GtmConfig(
                    binds.stream().map(Located::value).toList(),
                    DnsServerSpec.build(values),
                    new TrafficConfig(
                            pools,
                            services,
                            geoFiles.stream().map(FileRef::path).toList(),
                            names),
                    geoFiles,
                    caFiles,
                    values.of(DOWN_QUORUM));
        }
    }

    private static ScalarType<InetSocketAddress> bind() {
        ScalarType<InetSocketAddress> withPort = Addresses.bind();
        String expected = "an IP address, a port, or both, such as \":53\", 192.0.2.53, \"[::]:5353\"";
        return Scalars.text(expected, 128, "[^/@ ]+", text -> {
                    InetAddress alone = IpLiteral.parseOrNull(text.replaceFirst("^\\[(.*)]$", "$1"));
                    if (alone != null) {
                        return new InetSocketAddress(alone, DNS_PORT);
                    }
                    if (!text.matches("(?:.*:)?[0-9]{1,5}")) {
                        throw new Refused("not valid", expected);
                    }
                    return withPort.parse().value(text);
                })
                .expanding(Variables.Scope.ANYWHERE);
    }

    @Override
    public @Nullable Parsed read(Node node, String path, Reading reading) {
        Values gtm = SECTION.read(node, path, reading);
        if (gtm == null) {
            return null;
        }
        CrossChecks.refuseRepeated("file", CrossChecks.present(gtm.items(GEOIP)), FileRef::toString, reading);
        AddressPoolSpec pools = new AddressPoolSpec(gtm, reading);
        GtmServiceSpec services = new GtmServiceSpec(gtm, pools, gtm.says(GEOIP), reading);
        reading.withLargeLimit(() -> {
            DeferredList.forEach(gtm, POOLS, reading, pools::add);
            DeferredList.forEach(gtm, SERVICES, reading, services::add);
        });
        DnsServerSpec.check(gtm, services, reading);
        List<Located<InetSocketAddress>> binds = gtm.says(BIND)
                ? CrossChecks.present(gtm.items(BIND))
                : List.of(new Located<>(Addresses.bind().ofText(":" + DNS_PORT), Spot.of(node, path)));
        return new Parsed(
                gtm, binds, pools.pools(), pools.caFiles(), pools.capacities(), pools.demands(), services.services());
    }

    @Override
    public String expected() {
        return SECTION.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return SECTION.schema();
    }

    @Override
    public boolean isSection() {
        return true;
    }

    @Override
    public Section section() {
        return SECTION;
    }
}
