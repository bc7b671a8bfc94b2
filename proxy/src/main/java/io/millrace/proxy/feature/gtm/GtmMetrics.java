package io.millrace.proxy.feature.gtm;

import io.micrometer.core.instrument.Tags;
import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.server.DnsCounter;
import io.millrace.gtm.server.DnsServer;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.control.Registration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The metrics of the traffic manager. Totals cover everything; only the first {@value #MAX_LISTED} address pools,
 * addresses and policies of the configuration have series of their own. No label comes from a query.
 */
@NullMarked
final class GtmMetrics {

    static final int MAX_LISTED = 1000;

    private static final String PREFIX = "millrace.gtm.";
    private static final List<DnsCounter> RCODES = List.of(
            DnsCounter.NOERROR,
            DnsCounter.FORMERR,
            DnsCounter.SERVFAIL,
            DnsCounter.NXDOMAIN,
            DnsCounter.NOTIMP,
            DnsCounter.REFUSED,
            DnsCounter.BADVERS);

    private record PoolId(String name) {}

    private final Registration metrics;
    private final TrafficManager manager;
    private final DnsServer server;

    private GtmMetrics(Registration metrics, ActiveGtm gtm) {
        this.metrics = metrics;
        this.manager = gtm.manager();
        this.server = gtm.server();
    }

    /** The groups of metrics for a configuration, under keys that stay equal across reloads. */
    static Map<Object, Consumer<Registration>> of(ActiveGtm gtm) {
        Map<Object, Consumer<GtmMetrics>> groups = new LinkedHashMap<>();
        AnswerTable table = gtm.manager().status().table();
        groups.put(gtm.server(), GtmMetrics::addServer);
        groups.put(gtm.manager(), GtmMetrics::addTotals);
        table.pools().stream()
                .limit(MAX_LISTED)
                .map(pool -> new PoolId(pool.name()))
                .forEach(id -> groups.put(id, group -> group.addPool(id.name())));
        table.pools().stream()
                .flatMap(pool -> pool.addresses().stream()
                        .map(address ->
                                new AddressId(pool.name(), address.address().text())))
                .limit(MAX_LISTED)
                .forEach(id -> groups.put(id, group -> group.addAddress(id)));
        table.policies().stream()
                .limit(MAX_LISTED)
                .map(PolicyStatus::id)
                .forEach(id -> groups.put(id, group -> group.addPolicy(id)));
        Map<Object, Consumer<Registration>> wanted = new LinkedHashMap<>();
        groups.forEach((key, add) -> wanted.put(key, metrics -> add.accept(new GtmMetrics(metrics, gtm))));
        return wanted;
    }

    private void addServer() {
        String queries = "DNS messages received";
        counter("queries", queries, Tags.of("transport", "udp"), DnsCounter.UDP_QUERIES);
        counter("queries", queries, Tags.of("transport", "tcp"), DnsCounter.TCP_QUERIES);
        counter(
                "queries.ignored",
                "DNS messages dropped because they were responses or too short",
                Tags.empty(),
                DnsCounter.IGNORED);
        RCODES.forEach(
                rcode -> counter("responses", "DNS responses by response code", Tags.of("rcode", rcode.name()), rcode));
        counter("responses.truncated", "DNS responses that were too large for UDP", Tags.empty(), DnsCounter.TRUNCATED);
        counter(
                "responses.unsent",
                "UDP responses that the operating system did not accept",
                Tags.empty(),
                DnsCounter.SEND_FAILED);
        String limited = "DNS responses that the rate limit dropped, or replaced with a truncated one (slipped)";
        counter("rate.limited", limited, Tags.of("action", "dropped"), DnsCounter.RATE_LIMIT_DROPPED);
        counter("rate.limited", limited, Tags.of("action", "slipped"), DnsCounter.RATE_LIMIT_SLIPPED);
        counter("tcp.accepted", "TCP connections that the DNS server accepted", Tags.empty(), DnsCounter.TCP_ACCEPTED);
        String closed = "TCP connections that the DNS server closed at a connection limit or a timeout";
        counter("tcp.closed", closed, Tags.of("reason", "limit"), DnsCounter.TCP_EVICTED);
        counter("tcp.closed", closed, Tags.of("reason", "timeout"), DnsCounter.TCP_TIMED_OUT);
        metrics.gauge(
                PREFIX + "tcp.open",
                "Open TCP connections of the DNS server",
                Tags.empty(),
                server,
                DnsServer::openTcpConnections);
    }

    private void addTotals() {
        gauge(
                "services",
                "Services of the traffic manager",
                Tags.empty(),
                status -> status.services().size());
        for (PolicyStatus.Reason state : PolicyStatus.Reason.values()) {
            gauge(
                    "policies",
                    "Access policies by state",
                    Tags.of("state", Registration.label(state)),
                    status -> count(status.table().policies().stream(), policy -> policy.reason() == state));
        }
        for (boolean available : new boolean[] {true, false}) {
            gauge(
                    "pools",
                    "Address pools by state",
                    Tags.of("state", available ? "available" : "unavailable"),
                    status -> count(status.table().pools().stream(), pool -> pool.available() == available));
        }
        for (AddressStatus.State state : AddressStatus.State.values()) {
            gauge(
                    "addresses",
                    "Addresses of all address pools by state",
                    Tags.of("state", Registration.label(state)),
                    status -> count(
                            status.table().pools().stream().flatMap(pool -> pool.addresses().stream()),
                            address -> address.state() == state));
        }
        gauge(
                "overrides",
                "Active overrides of addresses and policies",
                Tags.empty(),
                status -> status.overrides().size());
        gauge(
                "geoip.stale",
                "GeoIP files that changed and cannot be read, so that their old data is in use",
                Tags.empty(),
                status -> count(status.geoFiles().stream(), file -> file.problem() != null));
    }

    private void addPool(String name) {
        Tags tags = Tags.of("address_pool", name);
        gauge(
                "pool.available",
                "1 if the address pool meets its min-available, else 0",
                tags,
                status -> flag(pool(status, name), AddressPoolStatus::available));
        gauge(
                "pool.addresses.available",
                "Available addresses of the address pool",
                tags,
                status -> pool(status, name)
                        .map(pool -> (double) pool.availableAddresses())
                        .orElse(Double.NaN));
    }

    private void addAddress(AddressId id) {
        Tags tags = Tags.of("address_pool", id.pool(), "address", id.address());
        gauge(
                "address.available",
                "1 if the address may be answered, overrides included, else 0",
                tags,
                status -> flag(address(status, id), address -> address.state() == AddressStatus.State.AVAILABLE));
        gauge(
                "address.down",
                "1 if the address fails its health check, else 0",
                tags,
                status -> flag(address(status, id), address -> address.verdict().health() == Health.DOWN));
    }

    private void addPolicy(PolicyId id) {
        Tags tags = Tags.of("service", id.service(), "policy", id.policy());
        gauge(
                "policy.on.backup",
                "1 if the policy answers from its backup pools, else 0",
                tags,
                status -> flag(policy(status, id), policy -> policy.role() == PoolRole.BACKUP));
        gauge(
                "policy.available",
                "1 if one of the policy's active pools is available, else 0",
                tags,
                status -> flag(policy(status, id), policy -> policy.available(policy.role())));
    }

    private static Optional<AddressPoolStatus> pool(TrafficStatus status, String name) {
        return Optional.ofNullable(status.table().pool(name));
    }

    private static Optional<AddressStatus> address(TrafficStatus status, AddressId id) {
        return pool(status, id.pool())
                .flatMap(pool -> pool.addresses().stream()
                        .filter(address -> address.address().text().equals(id.address()))
                        .findFirst());
    }

    private static Optional<PolicyStatus> policy(TrafficStatus status, PolicyId id) {
        return status.table().policies(id.service()).stream()
                .filter(policy -> policy.id().equals(id))
                .findFirst();
    }

    /** NaN, which a scrape leaves out, for something that a reload has just removed. */
    private static <T> double flag(Optional<T> subject, Predicate<T> test) {
        return subject.map(present -> test.test(present) ? 1.0 : 0.0).orElse(Double.NaN);
    }

    private static <T> double count(Stream<T> all, Predicate<T> test) {
        return (double) all.filter(test).count();
    }

    private void counter(String name, String description, Tags tags, DnsCounter counter) {
        metrics.counter(PREFIX + name, description, tags, server, counted -> (double) counted.count(counter));
    }

    private void gauge(String name, String description, Tags tags, ToDoubleFunction<TrafficStatus> value) {
        metrics.gauge(PREFIX + name, description, tags, manager, measured -> value.applyAsDouble(measured.status()));
    }
}
