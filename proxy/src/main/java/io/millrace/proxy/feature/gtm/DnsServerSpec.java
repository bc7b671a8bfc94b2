package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.server.ResponseRateLimit;
import io.millrace.gtm.server.TcpLimits;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.AccessLogSpec;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.NetworkList;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code gtm} that configure the DNS server itself: domains, rate limit, TCP limits and query log. */
@NullMarked
final class DnsServerSpec {
    private static final int MAX_DOMAINS = 10_000;
    private static final int MAX_RATE = 1_000_000;
    private static final String RATE_EXPECTED = "responses per second, 1.." + MAX_RATE + ", such as 500/s";

    private static final Key<Integer> RATE = Key.withDefault(
            "rate",
            Scalars.text(
                            RATE_EXPECTED,
                            16,
                            "[0-9_]+(?:/s)?",
                            text -> Scalars.whole(text.replace("/s", ""), 1, MAX_RATE, RATE_EXPECTED))
                    .expanding(Variables.Scope.ANYWHERE),
            "500/s",
            "Identical UDP responses to one /24 or /56 network");
    private static final Key<Integer> SLIP = Key.withDefault(
            "slip",
            Scalars.whole(0, 100),
            "2",
            "One in this many limited responses is sent truncated, so that real resolvers retry over TCP. 0 drops all");
    private static final Key<List<Located<Cidr>>> EXEMPT = Key.optional(
            "exempt",
            NetworkList.ofBlocks(0, 1000),
            "loopback",
            "Resolver addresses or CIDR blocks that are never limited");

    private static final Key<Integer> MAX_CONNECTIONS = Key.withDefault(
            "max-connections",
            Scalars.whole(1, 100_000),
            "1000",
            "Open connections. At the limit, the longest idle one is closed");
    private static final Key<Integer> MAX_PER_SOURCE = Key.withDefault(
            "max-connections-per-source",
            Scalars.whole(1, 100_000),
            "100",
            "Open connections of one IPv4 address or IPv6 /64. At the limit, its longest idle one is closed");
    private static final Key<Duration> IDLE_TIMEOUT = Key.withDefault(
            "idle-timeout", Scalars.duration("100ms", "10m"), "10s", "Time for a client to complete its next query");
    private static final Key<Duration> MAX_LIFETIME = Key.withDefault(
            "max-lifetime", Scalars.duration("1s", "24h"), "2m", "Age at which even a busy connection is closed");

    static final Key<List<Located<Values>>> DOMAINS = Key.required(
            "domains",
            ListType.of("domains", DomainSpec.SECTION, 1, MAX_DOMAINS),
            "DNS zones that this node is authoritative for");
    static final Key<Values> RATE_LIMIT = new Key<>(
            "rate-limit",
            new OffOr(new Section(List.of(RATE, SLIP, EXEMPT))),
            false,
            Values.NONE,
            null,
            "Response rate limiting (RRL), against reflection attacks");
    static final Key<Values> TCP = Key.section(
            "tcp",
            new Section(List.of(MAX_CONNECTIONS, MAX_PER_SOURCE, IDLE_TIMEOUT, MAX_LIFETIME)),
            "Limits of DNS over TCP");
    static final Key<Values> QUERY_LOG = Key.optional(
            "query-log",
            new ShortForm<>(
                    new Section(List.of(
                            AccessLogSpec.TO,
                            AccessLogSpec.FACILITY,
                            AccessLogSpec.QUEUE,
                            AccessLogSpec.MAX_SIZE,
                            AccessLogSpec.KEEP)),
                    AccessLogSpec.TO),
            "off",
            "One JSON line for each DNS response");

    private DnsServerSpec() {}

    /** Checks the domains of the {@code gtm} section, and that the services fit into them. */
    static void check(Values gtm, GtmServiceSpec services, Reading reading) {
        DomainChecks.check(gtm.items(DOMAINS), services.names(), services.cnameServices(), reading);
    }

    static DnsServerConfig build(Values gtm) {
        Values tcp = gtm.of(TCP);
        return new DnsServerConfig(
                gtm.items(DOMAINS).stream()
                        .map(domain -> DomainSpec.build(domain.value()))
                        .toList(),
                rateLimit(gtm.of(RATE_LIMIT)),
                new TcpLimits(
                        tcp.of(MAX_CONNECTIONS), tcp.of(MAX_PER_SOURCE), tcp.of(IDLE_TIMEOUT), tcp.of(MAX_LIFETIME)),
                AccessLogSpec.buildOrNull(gtm.of(QUERY_LOG), Protocol.UDP));
    }

    private static @Nullable ResponseRateLimit rateLimit(@Nullable Values limit) {
        if (limit == null) {
            return null;
        }
        List<ResponseRateLimit.Network> exempt = limit.items(EXEMPT).stream()
                .map(Located::value)
                .map(block -> new ResponseRateLimit.Network(block.network(), block.prefixBits()))
                .toList();
        return new ResponseRateLimit(
                limit.of(RATE), limit.of(SLIP), limit.says(EXEMPT) ? exempt : ResponseRateLimit.DEFAULT.exempt());
    }
}
