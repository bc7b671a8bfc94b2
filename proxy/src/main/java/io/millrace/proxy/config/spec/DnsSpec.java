package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.healthcheck.name.NamePolicy.Families;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Addresses;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/** The keys of {@code dns}. */
final class DnsSpec {
    private static final int MAX_SERVERS = 8;
    private static final int MAX_DOMAINS = 32;

    private static final Key<List<Located<InetSocketAddress>>> SERVERS = Key.optional(
            "servers",
            ListType.of("addresses", Addresses.nameServer(), 1, MAX_SERVERS),
            "from /etc/resolv.conf",
            "Name servers, queried in this order");
    private static final Key<List<Located<String>>> SEARCH = Key.optional(
            "search",
            ListType.of("domains", Addresses.domain(), 0, MAX_DOMAINS),
            "from /etc/resolv.conf",
            "Search domains, tried when a name does not exist as written; [] for none");
    private static final Key<Families> FAMILIES = Key.withDefault(
            "families",
            Scalars.oneOf(Families.class),
            "ipv4-first",
            "Address families to use; ipv4-first uses IPv6 if the name has no IPv4 address or the node no route to it, or as the fallback of a single address");
    private static final Key<Duration> TIMEOUT = Key.withDefault(
            "timeout",
            Scalars.duration("10ms", "30s"),
            "1s",
            "Timeout for one query before the next server is tried. Each server is tried twice");
    static final Key<Duration> MIN_TTL = Key.withDefault(
            "min-ttl", Scalars.duration("1s", "24h"), "1s", "Minimum time to cache an answer, regardless of its TTL");
    static final Key<Duration> MAX_TTL = Key.withDefault(
            "max-ttl", Scalars.duration("1s", "24h"), "5m", "Maximum time to cache an answer; at least min-ttl");
    private static final Key<Duration> NEGATIVE_TTL = Key.withDefault(
            "negative-ttl",
            Scalars.duration("100ms", "1h"),
            "2s",
            "Delay before a failed query is retried. It doubles up to four times");
    private static final Key<Duration> HOLD_OBSOLETE = Key.withDefault(
            "hold-obsolete",
            Scalars.duration("0s", "24h"),
            "0s",
            "How long an address stays in use after the last answer that contained it");

    static final Section SECTION = new Section(
                    List.of(SERVERS, SEARCH, FAMILIES, TIMEOUT, MIN_TTL, MAX_TTL, NEGATIVE_TTL, HOLD_OBSOLETE))
            .withDefaults(DependentDefault.ordered(MIN_TTL, MAX_TTL));

    private DnsSpec() {}

    static NamePolicy build(Values dns) {
        return new NamePolicy(
                dns.items(SERVERS).stream().map(Located::value).toList(),
                dns.of(FAMILIES),
                dns.of(TIMEOUT),
                dns.of(MIN_TTL),
                dns.of(MAX_TTL),
                dns.of(NEGATIVE_TTL),
                dns.says(SEARCH)
                        ? dns.items(SEARCH).stream().map(Located::value).toList()
                        : null,
                dns.of(HOLD_OBSOLETE));
    }

    /** The rules between the keys. */
    static void check(Values dns, Reading reading) {
        Durations.refuseAbove(dns, MIN_TTL, MAX_TTL, reading);
    }
}
