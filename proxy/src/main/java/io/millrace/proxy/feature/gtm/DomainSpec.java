package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.zone.DnsNames;
import io.millrace.gtm.zone.Domain;
import io.millrace.gtm.zone.NameServer;
import io.millrace.gtm.zone.Soa;
import io.millrace.gtm.zone.StaticRecord;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Quantities;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of an item of {@code gtm.domains}. */
@NullMarked
final class DomainSpec {
    private static final int MAX_RECORDS = 100_000;
    private static final String ADDRESS_EXPECTED = "an IP address such as 192.0.2.53 or 2001:db8::53";
    private static final String EMAIL_EXPECTED = "an email address such as hostmaster@example.com";
    private static final String SERIAL_EXPECTED = "a whole number 0..4294967295";
    private static final ScalarType<Integer> TIMER = seconds("1s", "1y");

    static final ScalarType<Integer> TTL_TYPE = seconds("0s", "7d");

    static final Key<String> SERVER_NAME =
            Key.required("name", hostName("a host name such as ns1.example.com"), "Host name of the name server");
    static final Key<List<Located<InetAddress>>> SERVER_ADDRESSES = Key.optional(
            "addresses",
            ListType.of(
                    "IP addresses",
                    Scalars.text(ADDRESS_EXPECTED, 64, "[0-9A-Fa-f:.]+", DomainSpec::address)
                            .expanding(Variables.Scope.ANYWHERE),
                    1,
                    16),
            "none",
            "Its addresses. Required if the name is inside a served domain");

    private static final Key<String> EMAIL = Key.optional(
            "email",
            Scalars.text(EMAIL_EXPECTED, 253, "[A-Za-z0-9._+-]+@[^@ ]+", DomainSpec::email)
                    .expanding(Variables.Scope.ANYWHERE),
            "hostmaster@ the domain",
            "Contact for the domain");
    private static final Key<Long> SERIAL = Key.withDefault(
            "serial",
            Scalars.text(
                            SERIAL_EXPECTED,
                            16,
                            "[0-9]+",
                            text -> Scalars.inRange(
                                    Quantities.whole(text, SERIAL_EXPECTED), 0, 0xffff_ffffL, SERIAL_EXPECTED))
                    .expanding(Variables.Scope.ANYWHERE),
            "1",
            "Serial number. Informational, like refresh, retry and expire: there are no zone transfers");
    private static final Key<Integer> REFRESH = Key.withDefault("refresh", TIMER, "2h", "The SOA refresh field");
    private static final Key<Integer> RETRY = Key.withDefault("retry", TIMER, "30m", "The SOA retry field");
    private static final Key<Integer> EXPIRE = Key.withDefault("expire", TIMER, "14d", "The SOA expire field");
    private static final Key<Integer> NEGATIVE_TTL =
            Key.withDefault("negative-ttl", TTL_TYPE, "30s", "How long resolvers cache NXDOMAIN and NODATA");

    static final Key<String> NAME =
            Key.required("name", hostName("a domain such as gtm.example.com"), "Name of the zone");
    static final Key<List<Located<Values>>> NAME_SERVERS = Key.required(
            "name-servers",
            ListType.of(
                    "name servers",
                    new ShortForm<>(new Section(List.of(SERVER_NAME, SERVER_ADDRESSES)), SERVER_NAME),
                    1,
                    16),
            "The zone's NS records, as in the parent's delegation. The first is the primary in the SOA record");
    static final Key<Integer> TTL = Key.withDefault(
            "ttl", TTL_TYPE, "1h", "TTL of the SOA and NS records, of name server addresses and of static records");
    private static final Key<Values> SOA = Key.section(
            "soa", new Section(List.of(EMAIL, SERIAL, REFRESH, RETRY, EXPIRE, NEGATIVE_TTL)), "The SOA record");
    static final Key<List<Located<Values>>> RECORDS = Key.optional(
            "records", ListType.of("records", StaticRecordSpec.SECTION, 0, MAX_RECORDS), "none", "Static records");

    static final Section SECTION = new Section(List.of(NAME, NAME_SERVERS, TTL, SOA, RECORDS));

    private DomainSpec() {}

    static Domain build(Values domain) {
        String name = domain.of(NAME);
        List<NameServer> servers = domain.items(NAME_SERVERS).stream()
                .map(Located::value)
                .map(server -> new NameServer(
                        server.of(SERVER_NAME),
                        server.items(SERVER_ADDRESSES).stream()
                                .map(Located::value)
                                .toList()))
                .toList();
        List<StaticRecord> records = new ArrayList<>();
        for (Located<Values> record : domain.items(RECORDS)) {
            StaticRecordSpec.build(record.value(), name, domain.of(TTL), (spot, problem) -> {
                        throw new IllegalStateException("passed the checks: " + problem);
                    })
                    .forEach(each -> records.add(each.value()));
        }
        Values soa = domain.of(SOA);
        return new Domain(
                name,
                servers,
                domain.of(TTL),
                new Soa(
                        Objects.requireNonNullElse(
                                soa.of(EMAIL), Soa.defaults(name).email()),
                        soa.of(SERIAL),
                        soa.of(REFRESH),
                        soa.of(RETRY),
                        soa.of(EXPIRE),
                        soa.of(NEGATIVE_TTL)),
                records);
    }

    /** Returns a name in lower case without a final dot. It may be a wildcard. */
    static String normalize(String name) throws Refused {
        try {
            return DnsNames.normalize(name);
        } catch (IllegalArgumentException invalid) {
            throw new Refused("not a domain name", invalid.getMessage());
        }
    }

    static InetAddress address(String text) throws Refused {
        InetAddress address = IpLiteral.parseOrNull(text);
        if (address == null) {
            throw new Refused("not an IP address", ADDRESS_EXPECTED);
        }
        return address;
    }

    /** Returns a normalized name that is neither a wildcard nor an IP address. */
    static String hostName(String text, String expected) throws Refused {
        if (text.contains("*") || IpLiteral.parseOrNull(text) != null) {
            throw new Refused("not a host name", expected);
        }
        return normalize(text);
    }

    /** The length leaves room for the default contact, {@code hostmaster} below the domain. */
    private static ScalarType<String> hostName(String expected) {
        return Scalars.text(expected, 242, "[^ ]+", text -> hostName(text, expected))
                .expanding(Variables.Scope.ANYWHERE);
    }

    private static String email(String text) throws Refused {
        try {
            DnsNames.mailboxToWire(text);
            return text;
        } catch (IllegalArgumentException invalid) {
            throw new Refused("not an email address", EMAIL_EXPECTED);
        }
    }

    private static ScalarType<Integer> seconds(String min, String max) {
        ScalarType<Duration> duration = Scalars.duration(min, max);
        String expected = "whole seconds " + min + ".." + max + " such as 30s, 5m, 1h";
        return new ScalarType<>(expected, duration.tags(), duration.form(), text -> {
            Duration value = duration.parse().value(text);
            if (value.toMillisPart() != 0) {
                throw new Refused("fraction of a second in", expected);
            }
            return (int) value.toSeconds();
        });
    }
}
