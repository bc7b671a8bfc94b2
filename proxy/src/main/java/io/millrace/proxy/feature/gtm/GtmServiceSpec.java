package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.source.Continents;
import io.millrace.proxy.config.schema.DeferredList;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.NamedNetworks;
import io.millrace.proxy.config.value.NetworkList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** The keys of {@code gtm.services}. An instance checks and collects the services of one file. */
@NullMarked
final class GtmServiceSpec {
    static final int MAX_SERVICES = 50_000;
    static final int MAX_POLICIES = 200_000;
    static final int MAX_SOURCES = 500_000;

    private static final int MAX_POOLS_IN_LIST = 32;
    private static final Key<String> POOL = Key.required("pool", poolReference(), "Name of the address pool");
    private static final Key<Integer> WEIGHT = Key.optional(
            "weight",
            Scalars.whole(0, AccessPolicy.MAX_WEIGHT),
            "none",
            "Relative share of the answers, for all pools of the list or for none; 0 takes the pool out of the list");
    private static final ListType<Values> POOL_LIST = ListType.of(
            "address pools", new ShortForm<>(new Section(List.of(POOL, WEIGHT)), POOL), 1, MAX_POOLS_IN_LIST);

    private static final Key<String> POLICY_NAME = Key.optional(
            "name",
            Scalars.name("a policy"),
            "its first source, or `anyone`",
            "Policy name for commands and events, unique in its service");
    private static final Key<List<Located<Optional<QuerySource>>>> FROM = Key.optional(
            "from",
            new NetworkList<>(
                    "sources", QuerySources.TYPE, block -> Optional.of(QuerySources.of(block)), 1, MAX_SOURCES),
            "anyone",
            "CIDR blocks, network names, asn:N, country:XX or continent:XX. The longest prefix wins, then AS number, country and"
                    + " continent");
    private static final Key<List<Located<Values>>> DEFAULT = Key.required(
            "default", POOL_LIST, "Pools to answer with; those that are available are used together, or by weight");
    private static final Key<List<Located<Values>>> BACKUP = Key.optional(
            "backup",
            ListType.of(POOL_LIST.itemName(), POOL_LIST.item(), 0, MAX_POOLS_IN_LIST),
            "none",
            "Pools to answer with while no default pool is available");
    private static final Section POLICY = new Section(List.of(
            POLICY_NAME,
            FROM,
            DEFAULT,
            BACKUP,
            GtmDefaults.HOLD_DOWN.within("the service"),
            GtmDefaults.FAILBACK.within("the service")));

    private static final Key<String> NAME = Key.required(
            "name",
            Scalars.text(
                            "a name in one of the domains, such as www.gtm.example.com",
                            254,
                            "[^ ]+",
                            DomainSpec::normalize)
                    .expanding(Variables.Scope.ANYWHERE),
            "Full name of the service. The first label may be *");
    private static final Key<Node> POLICIES = Key.required(
            "policies",
            DeferredList.of("policies", POLICY, 1, MAX_POLICIES),
            "Pools by the source of the query. Without a policy for anyone, the last one also takes all other sources");

    static final Section SECTION = new Section(List.of(
            NAME,
            GtmDefaults.TTL.within("gtm"),
            GtmDefaults.HOLD_DOWN.within("gtm"),
            GtmDefaults.FAILBACK.within("gtm"),
            POLICIES));

    private final Values gtm;
    private final Map<String, AddressPoolSpec.Declared> pools;
    private final boolean hasGeoip;
    private final Reading reading;
    private final Set<String> domains = new HashSet<>();
    private final List<Located<String>> names = new ArrayList<>();
    private final Set<String> cnameServices = new HashSet<>();
    private final List<GtmService> services = new ArrayList<>();
    /** Many policies name the same pools, and share one list. */
    private final Map<List<String>, List<String>> poolLists = new HashMap<>();

    private int policyCount;
    private int sourceCount;

    GtmServiceSpec(Values gtm, AddressPoolSpec pools, boolean hasGeoip, Reading reading) {
        this.gtm = gtm;
        this.pools = pools.declared();
        this.hasGeoip = hasGeoip;
        this.reading = reading;
        CrossChecks.said(CrossChecks.present(gtm.items(DnsServerSpec.DOMAINS)), DomainSpec.NAME)
                .forEach(name -> domains.add(name.value()));
    }

    /** Any text: the lookup among the declared pools refuses what is not a name. */
    private static ScalarType<String> poolReference() {
        ScalarType<String> name = Scalars.name("an address pool");
        return new ScalarType<>(name.expected(), name.tags(), name.form(), text -> text);
    }

    List<Located<String>> names() {
        return names;
    }

    /** The names of the services that can answer with a CNAME. */
    Set<String> cnameServices() {
        return cnameServices;
    }

    List<GtmService> services() {
        return services;
    }

    void add(Located<Values> item) {
        Values service = item.value();
        if (service.of(NAME) != null) {
            names.add(service.located(NAME));
        }
        Policies policies = new Policies(service);
        DeferredList.forEach(service, POLICIES, reading, policies::add);
        if (reading.clean()) {
            if (!policies.sourceLines.containsKey(Optional.<QuerySource>empty())) {
                reading.warn(
                        service.located(POLICIES).spot(),
                        "no policy is for anyone, so the last one also answers all other sources"
                                + " (expected: a policy without from)");
            }
            services.add(new GtmService(service.of(NAME), GtmDefaults.TTL.in(service, gtm), policies.built));
        }
    }

    private record Families(boolean ipv4, boolean ipv6) {}

    /** The policies of one service. */
    private final class Policies {
        private final Values service;
        private final List<AccessPolicy> built = new ArrayList<>();
        private final Map<Optional<QuerySource>, Integer> sourceLines = new HashMap<>();
        private final Map<String, Integer> nameLines = new HashMap<>();

        /** The first policy with each set of address families, in its default or backup pools. */
        private final Map<Families, String> policyByFamilies = new LinkedHashMap<>();

        private boolean warned;

        Policies(Values service) {
            this.service = service;
        }

        void add(Located<Values> item) {
            Values policy = item.value();
            List<QuerySource> sources = sources(item);
            List<String> defaults = poolList(policy.items(DEFAULT));
            List<String> backups = poolList(policy.items(BACKUP));
            List<Integer> defaultWeights = weights(policy.items(DEFAULT));
            List<Integer> backupWeights = weights(policy.items(BACKUP));
            count(item.spot(), sources.size());
            if (!reading.clean()) {
                return;
            }
            String name = policy.says(POLICY_NAME) ? policy.of(POLICY_NAME) : defaultName(policy, sources);
            Integer first = nameLines.putIfAbsent(name, item.spot().line());
            if (first != null) {
                reading.refuse(item.spot(), new Refused("duplicate policy name", "once; first on line " + first), name);
            }
            built.add(new AccessPolicy(
                    name,
                    sources,
                    defaults,
                    backups,
                    GtmDefaults.HOLD_DOWN.in(policy, service, gtm),
                    GtmDefaults.FAILBACK.in(policy, service, gtm) == GtmDefaults.FailbackMode.MANUAL,
                    defaultWeights,
                    backupWeights));
            compareFamilies(item.spot(), name, defaults);
            compareFamilies(item.spot(), name, backups);
        }

        /** A resolver may cache NODATA for all networks, whatever its scope (RFC 7871, section 7.4). */
        private void compareFamilies(Spot spot, String policy, List<String> poolNames) {
            List<AddressPoolSpec.Declared> list =
                    poolNames.stream().map(pools::get).toList();
            if (warned || list.isEmpty() || list.getFirst().hostNames()) {
                return;
            }
            Families families = new Families(
                    list.stream().anyMatch(AddressPoolSpec.Declared::ipv4),
                    list.stream().anyMatch(AddressPoolSpec.Declared::ipv6));
            policyByFamilies.forEach((other, first) -> {
                if (!warned && !other.equals(families) && !first.equals(policy)) {
                    warned = true;
                    reading.warn(
                            spot,
                            "policies " + first + " and " + policy + " have different address families, and some"
                                    + " resolvers give the empty answer of one to the clients of both"
                                    + " (expected: IPv4, IPv6 or both in all of them)");
                }
            });
            policyByFamilies.putIfAbsent(families, policy);
        }

        /** The first source as it is written, so that the name stays when a network's blocks change. */
        private String defaultName(Values policy, List<QuerySource> sources) {
            String network = sources.isEmpty()
                    ? null
                    : NamedNetworks.of(reading).nameAt(policy.items(FROM).get(0).spot());
            return network == null ? AccessPolicy.defaultName(sources) : network;
        }

        private List<QuerySource> sources(Located<Values> policy) {
            List<Located<Optional<QuerySource>>> items = policy.value().says(FROM)
                    ? policy.value().items(FROM)
                    : List.of(new Located<>(Optional.empty(), policy.spot()));
            List<QuerySource> sources = new ArrayList<>(items.size());
            for (Located<Optional<QuerySource>> item : items) {
                if (item.value() == null) {
                    continue;
                }
                Integer first =
                        sourceLines.putIfAbsent(item.value(), item.spot().line());
                if (first != null) {
                    reading.refuse(
                            item.spot(),
                            new Refused("duplicate source", "once in a service; first on line " + first),
                            item.value().map(QuerySource::toString).orElse(AccessPolicy.ANYONE));
                }
                if (item.value().isEmpty() && items.size() > 1) {
                    reading.refuse(item.spot(), "anyone beside other sources (expected: anyone alone)");
                }
                item.value().ifPresent(sources::add);
                if (item.value().orElse(null) instanceof Geo geo) {
                    checkGeo(geo, item.spot());
                }
            }
            return sources;
        }

        private void checkGeo(Geo geo, Spot spot) {
            if (!hasGeoip) {
                reading.refuse(spot, geo + " needs GeoIP data (expected: an MMDB file in gtm.geoip)");
            } else if (geo.field() == GeoField.COUNTRY && Continents.of(geo.value()) == 0) {
                String hint = geo.value() == Geo.code("UK") ? "; the United Kingdom is country:GB" : "";
                reading.warn(spot, geo + " is not a country of ISO 3166" + hint);
            }
        }

        private List<String> poolList(List<Located<Values>> items) {
            List<String> list = new ArrayList<>(items.size());
            AddressPoolSpec.Declared first = null;
            for (Located<String> item : CrossChecks.said(CrossChecks.present(items), POOL)) {
                AddressPoolSpec.Declared pool = find(item);
                if (pool == null) {
                    continue;
                }
                first = first == null ? pool : first;
                if (list.contains(pool.name())) {
                    reading.refuse(item.spot(), new Refused("duplicate pool", "once in this list"), pool.name());
                } else if (pool.hostNames() != first.hostNames()) {
                    reading.refuse(
                            item.spot(),
                            "pools %s and %s mix host names and IP addresses (expected: one kind in a list)"
                                    .formatted(first.name(), pool.name()));
                } else if (pool.hostNames() && domains.contains(service.of(NAME))) {
                    reading.refuse(
                            item.spot(),
                            "pool " + pool.name() + " has host names, but a domain's own name cannot be a CNAME"
                                    + " (expected: a pool of IP addresses)");
                } else if (pool.hostNames()) {
                    cnameServices.add(service.of(NAME));
                }
                list.add(pool.name());
            }
            return poolLists.computeIfAbsent(list, List::copyOf);
        }
    }

    /** Empty for a list without weights. */
    private List<Integer> weights(List<Located<Values>> items) {
        List<Located<Values>> entries = CrossChecks.present(items);
        if (entries.stream().noneMatch(entry -> entry.value().says(WEIGHT))) {
            return List.of();
        }
        for (Located<Values> entry : entries) {
            if (!entry.value().says(WEIGHT)) {
                reading.refuse(entry.spot(), "no weight (expected: a weight for all pools of this list, or for none)");
            }
        }
        List<Integer> weights =
                CrossChecks.said(entries, WEIGHT).stream().map(Located::value).toList();
        if (weights.size() == items.size() && Collections.max(weights) == 0) {
            reading.refuse(
                    entries.get(0).spot(), "all weights are 0 (expected: at least one pool with a weight above 0)");
        } else if (reading.clean()) {
            warnOfUnlikeFamilies(entries.stream()
                    .filter(entry -> entry.value().of(WEIGHT) > 0)
                    .toList());
        }
        return weights;
    }

    /** A and AAAA answers are drawn separately, each among the pools that have such addresses. */
    private void warnOfUnlikeFamilies(List<Located<Values>> entries) {
        AddressPoolSpec.Declared first = find(entries.get(0).value().located(POOL));
        for (Located<Values> entry : entries) {
            AddressPoolSpec.Declared pool = find(entry.value().located(POOL));
            if (first != null && pool != null && (pool.ipv4() != first.ipv4() || pool.ipv6() != first.ipv6())) {
                reading.warn(
                        entry.spot(),
                        "pools " + first.name() + " and " + pool.name() + " have different address families, so some"
                                + " clients will not follow the weights (expected: IPv4, IPv6 or both in all of them)");
                return;
            }
        }
    }

    private AddressPoolSpec.@Nullable Declared find(Located<String> name) {
        AddressPoolSpec.Declared pool = pools.get(name.value());
        if (pool == null) {
            reading.refuse(
                    name.spot(),
                    pools.isEmpty()
                            ? new Refused("unknown address pool", "a pool in gtm.address-pools")
                            : Refused.unknown("address pool", pools.keySet()),
                    name.value());
        }
        return pool;
    }

    private void count(Spot spot, int sources) {
        if (++policyCount == MAX_POLICIES + 1) {
            reading.refuse(spot, "too many policies in all services (expected: at most " + MAX_POLICIES + ")");
        }
        if (sourceCount <= MAX_SOURCES && sourceCount + sources > MAX_SOURCES) {
            reading.refuse(spot, "too many sources in all services (expected: at most " + MAX_SOURCES + ")");
        }
        sourceCount += sources;
    }
}
