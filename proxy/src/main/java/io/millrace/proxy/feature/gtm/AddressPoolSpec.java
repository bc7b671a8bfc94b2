package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.AgentSpec;
import io.millrace.proxy.config.spec.CheckType;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.HealthCheckSpec;
import io.millrace.proxy.config.spec.HealthChecks;
import io.millrace.proxy.config.spec.ProbeSpec;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.config.value.WorkloadType;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code gtm.address-pools}. An instance checks and collects the pools of one file. */
@NullMarked
final class AddressPoolSpec {
    static final int MAX_POOLS = 50_000;
    static final int MAX_ADDRESSES_IN_POOL = 1000;
    static final int MAX_ADDRESSES = 100_000;

    private static final String EXPECTED =
            "an IP address or host name without a port, such as 192.0.2.1, 2001:db8::1, lb.example.com";

    private static final Key<String> ADDRESS = Key.required(
            "address",
            Scalars.text(EXPECTED, 254, "[^ ]+", AddressPoolSpec::address).expanding(Variables.Scope.ANYWHERE),
            "An IP address, or a host name that is answered as a CNAME");
    private static final Key<Integer> WEIGHT = Key.withDefault(
            "weight",
            Scalars.whole(0, 256),
            "1",
            "Relative share of the answers if answer is weighted; 0 takes the address out of all answers");
    private static final Key<Integer> CHECK_PORT = Key.optional(
            "check-port", Scalars.whole(1, 65_535), "health-check.port", "Port for the health check of this address");

    private static final Key<String> NAME =
            Key.required("name", Scalars.name("an address pool"), "Pool name, unique among the address pools");
    private static final Key<List<Located<Values>>> ADDRESSES = Key.required(
            "addresses",
            ListType.of(
                    "addresses",
                    new ShortForm<>(new Section(List.of(ADDRESS, WEIGHT, CHECK_PORT)), ADDRESS),
                    1,
                    MAX_ADDRESSES_IN_POOL),
            "Either IPv4 and IPv6 addresses, or host names");
    private static final Key<Values> HEALTH_CHECK = Key.optional(
            "health-check",
            new AddressCheckSpec(),
            "none: always healthy",
            "Check of each address. The port is 80 for http and 443 for https and tls; tcp, udp and grpc need one."
                    + " The server-name defaults to host");

    private static final Key<Workload> CAPACITY = Key.optional(
            "capacity", new WorkloadType(false), "none", "The load that the site behind these addresses can carry");
    private static final Key<Workload> DEMAND = Key.optional(
            "demand",
            new WorkloadType(true),
            "as reported by its balancers",
            "The pool's peak load while nothing has failed over");

    static final Section SECTION = new Section(List.of(
            NAME,
            ADDRESSES,
            GtmDefaults.ANSWER.within("gtm"),
            GtmDefaults.MAX_ADDRESSES.within("gtm"),
            GtmDefaults.MIN_AVAILABLE.within("gtm"),
            HEALTH_CHECK,
            CAPACITY,
            DEMAND));

    /** What policies need to know of a pool, even of one that has a problem. */
    record Declared(String name, int line, boolean hostNames, boolean ipv4, boolean ipv6) {}

    private final Values gtm;
    private final Reading reading;
    private final HealthChecks healthChecks;
    private final Map<String, Declared> declared = new LinkedHashMap<>();
    private final List<AddressPool> pools = new ArrayList<>();
    private final Map<String, FileRef> caFiles = new LinkedHashMap<>();
    private final Map<String, Workload> capacities = new LinkedHashMap<>();
    private final Map<String, Workload> demands = new LinkedHashMap<>();
    private int addressCount;

    AddressPoolSpec(Values gtm, Reading reading) {
        this.gtm = gtm;
        this.reading = reading;
        this.healthChecks = new HealthChecks(reading);
    }

    private static String address(String text) throws Refused {
        InetAddress ip = IpLiteral.parseOrNull(
                text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text);
        if (ip != null) {
            return PoolAddress.canonical(ip.getHostAddress());
        }
        if (text.matches("[0-9.]+") || !text.matches(Addresses.HOST_NAME + "\\.?")) {
            throw new Refused("not valid", EXPECTED);
        }
        return DomainSpec.normalize(text);
    }

    Map<String, Declared> declared() {
        return declared;
    }

    List<AddressPool> pools() {
        return pools;
    }

    Map<String, FileRef> caFiles() {
        return caFiles;
    }

    Map<String, Workload> capacities() {
        return capacities;
    }

    Map<String, Workload> demands() {
        return demands;
    }

    void add(Located<Values> item) {
        Values pool = item.value();
        List<Located<Values>> addresses = CrossChecks.present(pool.items(ADDRESSES));
        List<Located<String>> texts = CrossChecks.said(addresses, ADDRESS);
        CrossChecks.refuseRepeated("address", texts, Function.identity(), reading);
        declare(pool.located(NAME), checkKinds(texts), texts);
        checkHealthCheck(pool, addresses, texts);
        if (addressCount <= MAX_ADDRESSES && addressCount + addresses.size() > MAX_ADDRESSES) {
            reading.refuse(item.spot(), "too many addresses in all pools (expected: at most " + MAX_ADDRESSES + ")");
        }
        addressCount += addresses.size();
        MinAvailable min = GtmDefaults.MIN_AVAILABLE.in(pool, gtm);
        if (min != null && !min.percent() && !addresses.isEmpty() && min.value() > addresses.size()) {
            Located<MinAvailable> own = pool.located(GtmDefaults.MIN_AVAILABLE.top());
            reading.refuse(
                    own == null ? item.spot() : own.spot(),
                    "min-available %d can never be met (expected: at most %d, the number of addresses in this pool)"
                            .formatted(min.value(), addresses.size()));
        }
        if (reading.clean()) {
            pools.add(build(pool, addresses));
            capacities.computeIfAbsent(pool.of(NAME), name -> pool.of(CAPACITY));
            demands.computeIfAbsent(pool.of(NAME), name -> pool.of(DEMAND));
        }
    }

    private void declare(@Nullable Located<String> name, boolean hostNames, List<Located<String>> addresses) {
        if (name != null && name.value() != null) {
            long ipv6 = addresses.stream()
                    .filter(text -> text.value().contains(":"))
                    .count();
            Declared first = declared.putIfAbsent(
                    name.value(),
                    new Declared(name.value(), name.spot().line(), hostNames, ipv6 < addresses.size(), ipv6 > 0));
            if (first != null) {
                reading.refuse(
                        name.spot(),
                        new Refused("duplicate name", "once; first on line " + first.line()),
                        name.value());
            }
        }
    }

    /** Returns whether the pool has host names. */
    private boolean checkKinds(List<Located<String>> texts) {
        boolean hostNames = !texts.isEmpty() && isHostName(texts.get(0).value());
        for (Located<String> text : texts) {
            if (isHostName(text.value()) != hostNames) {
                reading.refuse(
                        text.spot(),
                        new Refused(
                                hostNames ? "IP address among host names" : "host name among IP addresses",
                                "only one kind in a pool, because a CNAME cannot be answered beside addresses"),
                        text.value());
            }
        }
        return hostNames;
    }

    private static boolean isHostName(String address) {
        return IpLiteral.parseOrNull(address) == null;
    }

    private void checkHealthCheck(Values pool, List<Located<Values>> addresses, List<Located<String>> texts) {
        Values check = pool.of(HEALTH_CHECK);
        CheckType type = check == null ? null : check.of(ProbeSpec.TYPE);
        List<Located<Integer>> ownPorts = CrossChecks.said(addresses, CHECK_PORT);
        if (!pool.says(HEALTH_CHECK) || type == CheckType.ICMP) {
            ownPorts.forEach(port -> reading.refuse(
                    port.spot(),
                    "check-port has no effect (expected: a health-check that uses a port, or the key left out)"));
        }
        if (check == null || type == null) {
            return;
        }
        List<Located<InetSocketAddress>> ips = texts.stream()
                .filter(text -> !isHostName(text.value()))
                .map(text -> new Located<>(new InetSocketAddress(IpLiteral.parseOrNull(text.value()), 0), text.spot()))
                .toList();
        healthChecks.check(pool.located(HEALTH_CHECK), ips);
        if (check.of(AgentSpec.AGENT) != null) {
            reading.refuse(
                    check.located(AgentSpec.AGENT).spot(), "an address pool has no agent (expected: the key left out)");
        }
        if (AddressCheckSpec.needsPort(type)
                && !check.says(HealthCheckSpec.PORT)
                && !addresses.stream().allMatch(address -> address.value().says(CHECK_PORT))) {
            reading.refuse(
                    pool.located(HEALTH_CHECK).spot(),
                    "missing key \"port\" (expected: the port for the " + type.word() + " check, 1..65535)");
        }
    }

    private AddressPool build(Values pool, List<Located<Values>> items) {
        Values check = pool.of(HEALTH_CHECK);
        Function<Values, @Nullable Check> checkOf = address -> null;
        if (check != null) {
            Probe probe = AddressCheckSpec.probe(check);
            CheckTiming timing = HealthCheckSpec.timing(check);
            checkOf = address -> new Check(
                    probe, AddressCheckSpec.target(check, address.of(ADDRESS), address.of(CHECK_PORT)), timing);
            if (check.says(ProbeSpec.CA_FILE)) {
                caFiles.put(pool.of(NAME), check.of(ProbeSpec.CA_FILE));
            }
        }
        boolean weighted = GtmDefaults.ANSWER.in(pool, gtm) == GtmDefaults.AnswerMode.WEIGHTED;
        List<PoolAddress> addresses = new ArrayList<>();
        for (Located<Values> item : items) {
            Values address = item.value();
            if (!weighted && address.of(WEIGHT) > 1) {
                reading.warn(address.located(WEIGHT).spot(), "weight has no effect without answer: weighted");
            }
            addresses.add(PoolAddress.of(address.of(ADDRESS), address.of(WEIGHT), checkOf.apply(address)));
        }
        return new AddressPool(
                pool.of(NAME),
                addresses,
                weighted,
                GtmDefaults.MAX_ADDRESSES.in(pool, gtm),
                GtmDefaults.MIN_AVAILABLE.in(pool, gtm));
    }
}
