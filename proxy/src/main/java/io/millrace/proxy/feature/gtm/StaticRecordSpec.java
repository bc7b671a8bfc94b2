package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.zone.DnsNames;
import io.millrace.gtm.zone.StaticRecord;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.CrossChecks;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The keys of an item of a domain's {@code records}. */
@NullMarked
final class StaticRecordSpec {

    private enum RecordType {
        A,
        AAAA,
        CNAME,
        TXT,
        CAA,
        MX,
        SRV
    }

    private static final Pattern CAA =
            Pattern.compile("([0-9]{1,3}) +([A-Za-z0-9]{1,15}) +(?:\"([ !#-~]*)\"|([!#-~]+))");

    private static final Pattern MX = Pattern.compile("([0-9]{1,5}) +([^ ]+)");
    private static final Pattern SRV = Pattern.compile("([0-9]{1,5}) +([0-9]{1,5}) +([0-9]{1,5}) +([^ ]+)");

    private static final Key<String> NAME = Key.required(
            "name",
            Scalars.text("a name such as mail, mail.gtm.example.com, \"*.apps\" or \"@\"", 254, "[^ ]+", text -> text)
                    .expanding(Variables.Scope.ANYWHERE),
            "Owner name, in full or relative to the domain. @ is the domain itself; a first label * is a wildcard");
    private static final Key<RecordType> TYPE =
            Key.required("type", Scalars.oneOf(RecordType.class), "Record type, in any letter case");
    private static final Key<List<Located<String>>> VALUE = Key.required(
            "value",
            new ListType<>("values", Scalars.text("text", 8000, "[\\s\\S]*", text -> text), 1, 256, true),
            "An address, a host name or text. For CAA: 0 issue \"letsencrypt.org\". For MX: 10 mail.example.com."
                    + " For SRV: 0 5 5060 sip.example.com. A list makes several records");
    private static final Key<Integer> TTL = Key.optional("ttl", DomainSpec.TTL_TYPE, "the domain's", "Time to live");

    static final Section SECTION = new Section(List.of(NAME, TYPE, VALUE, TTL));

    private StaticRecordSpec() {}

    /** Returns one record for each valid value, and reports the rest to {@code problems}. */
    static List<Located<StaticRecord>> build(
            Values record, String domain, int domainTtlSeconds, BiConsumer<Spot, String> problems) {
        if (record.of(NAME) == null || record.of(TYPE) == null) {
            return List.of();
        }
        String owner;
        try {
            owner = owner(record.of(NAME), domain);
        } catch (Refused refused) {
            problems.accept(record.located(NAME).spot(), refused.message(record.of(NAME)));
            return List.of();
        }
        int ttl = Objects.requireNonNullElse(record.of(TTL), domainTtlSeconds);
        List<Located<StaticRecord>> records = new ArrayList<>();
        for (Located<String> value : CrossChecks.present(record.items(VALUE))) {
            try {
                records.add(new Located<>(parse(owner, ttl, record.of(TYPE), value.value(), domain), value.spot()));
            } catch (Refused refused) {
                problems.accept(value.spot(), refused.message(value.value()));
            }
        }
        return List.copyOf(records);
    }

    private static String owner(String text, String domain) throws Refused {
        if (text.equals("@")) {
            return domain;
        }
        String name = DomainSpec.normalize(text);
        if (DnsNames.isWithin(name, domain)) {
            return name;
        }
        // A name that ends in the domain's top-level label is a mistyped full name rather than a relative one.
        if (text.endsWith(".") || name.endsWith("." + domain.substring(domain.lastIndexOf('.') + 1))) {
            throw new Refused("name outside the domain", "a name that ends in " + domain + ", or a relative name");
        }
        return DomainSpec.normalize(name + "." + domain);
    }

    private static StaticRecord parse(String owner, int ttl, RecordType type, String value, String domain)
            throws Refused {
        return switch (type) {
            case A, AAAA -> new StaticRecord.Address(owner, ttl, address(value, type == RecordType.A));
            case CNAME -> new StaticRecord.Cname(owner, ttl, target(value, domain));
            case TXT -> new StaticRecord.Txt(owner, ttl, value);
            case CAA -> caa(owner, ttl, value);
            case MX -> mx(owner, ttl, value, domain);
            case SRV -> srv(owner, ttl, value, domain);
        };
    }

    private static StaticRecord mx(String owner, int ttl, String value, String domain) throws Refused {
        Matcher parts = MX.matcher(value);
        if (!parts.matches()) {
            throw new Refused("not an MX record", "preference and host name, such as 10 mail.example.com");
        }
        return new StaticRecord.Mx(owner, ttl, number(parts.group(1)), targetOrNone(parts.group(2), domain));
    }

    private static StaticRecord srv(String owner, int ttl, String value, String domain) throws Refused {
        Matcher parts = SRV.matcher(value);
        if (!parts.matches()) {
            throw new Refused(
                    "not an SRV record", "priority, weight, port and host name, such as 0 5 5060 sip.example.com");
        }
        return new StaticRecord.Srv(
                owner,
                ttl,
                number(parts.group(1)),
                number(parts.group(2)),
                number(parts.group(3)),
                targetOrNone(parts.group(4), domain));
    }

    private static int number(String digits) throws Refused {
        return Scalars.whole(digits, 0, 65_535, "numbers 0..65535");
    }

    private static String targetOrNone(String value, String domain) throws Refused {
        return value.equals(StaticRecord.NO_TARGET) ? value : target(value, domain);
    }

    private static InetAddress address(String value, boolean ipv4) throws Refused {
        InetAddress address = DomainSpec.address(value);
        if ((address instanceof Inet4Address) != ipv4) {
            throw new Refused("wrong address family", ipv4 ? "IPv4, or type AAAA" : "IPv6, or type A");
        }
        return address;
    }

    /** A target without a dot is relative to the domain. */
    private static String target(String value, String domain) throws Refused {
        if (value.equals("@")) {
            return domain;
        }
        return DomainSpec.hostName(
                value.contains(".") ? value : value + "." + domain, "a host name such as www.example.com");
    }

    private static StaticRecord caa(String owner, int ttl, String value) throws Refused {
        Matcher parts = CAA.matcher(value);
        if (!parts.matches() || Integer.parseInt(parts.group(1)) > 255) {
            throw new Refused("not a CAA record", "flags, tag and value, such as 0 issue \"letsencrypt.org\"");
        }
        return new StaticRecord.Caa(
                owner,
                ttl,
                Integer.parseInt(parts.group(1)),
                parts.group(2).toLowerCase(Locale.ROOT),
                Objects.requireNonNullElse(parts.group(3), parts.group(4)));
    }
}
