package io.millrace.gtm.zone;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The zone {@code gtm.test}, with one of everything. */
public final class SampleZones {

    private static final byte[] INSIDE = {(byte) 192, 0, 2, 1};
    private static final byte[] OUTSIDE = {(byte) 192, 0, 2, 2};
    private static final byte[] CDN = DnsNames.toWire("cdn.example.net");

    /** Answers 192.0.2.1 to sources in 203.0.113.0/24 and 192.0.2.2 to others. It has no IPv6 addresses. */
    public static final ServiceResolver BY_SOURCE = (query, answer) -> {
        if (query.type() == ServiceQuery.Type.A) {
            answer.addAddress(!query.ipv6() && query.high() >>> 40 == 0xcb0071 ? INSIDE : OUTSIDE);
        }
        answer.setTtlSeconds(10);
        answer.setScopeBits(query.ipv6() ? 48 : 24);
    };

    public static final ServiceResolver ALIAS = (query, answer) -> {
        answer.setCname(CDN);
        answer.setTtlSeconds(20);
        answer.setScopeBits(16);
    };

    private SampleZones() {}

    public static InetAddress ip(String literal) {
        return NetUtil.createInetAddressFromIpAddressString(literal);
    }

    public static Domain domain() {
        List<StaticRecord> records = new ArrayList<>(List.of(
                address("host", "192.0.2.10"),
                address("host", "2001:db8::10"),
                address("a.b.deep", "192.0.2.11"),
                address("*.wild", "192.0.2.12"),
                address("x.named.wild", "192.0.2.13"),
                cname("link", "host.gtm.test"),
                cname("to-www", "www.gtm.test"),
                cname("away", "example.org"),
                cname("dangling", "nothing.gtm.test"),
                cname("loop", "loop.gtm.test"),
                cname("*.links", "link.gtm.test"),
                new StaticRecord.Txt("www.gtm.test", 300, "say \"hi\" \\065 é"),
                new StaticRecord.Txt("long.gtm.test", 300, "x".repeat(2000)),
                new StaticRecord.Mx("mail.gtm.test", 300, 10, "host.gtm.test"),
                new StaticRecord.Mx("mail.gtm.test", 300, 65535, "mx.example.net"),
                new StaticRecord.Mx("www.gtm.test", 300, 0, StaticRecord.NO_TARGET),
                new StaticRecord.Srv("_sip._tcp.gtm.test", 300, 1, 2, 5060, "host.gtm.test"),
                new StaticRecord.Caa("gtm.test", 300, 0, "issue", "ca.example")));
        for (int i = 0; i < 40; i++) {
            records.add(address("many", "198.51.100." + i));
        }
        return new Domain(
                "gtm.test",
                List.of(
                        new NameServer("ns1.gtm.test", List.of(ip("192.0.2.53"), ip("2001:db8::53"))),
                        new NameServer("ns2.example.com", List.of())),
                3600,
                Soa.defaults("gtm.test"),
                records);
    }

    public static Zones zones() {
        return Zones.of(
                List.of(domain()),
                Map.of("www.gtm.test", BY_SOURCE, "*.apps.gtm.test", BY_SOURCE, "alias.gtm.test", ALIAS));
    }

    private static StaticRecord address(String name, String address) {
        return new StaticRecord.Address(name + ".gtm.test", 300, ip(address));
    }

    private static StaticRecord cname(String name, String target) {
        return new StaticRecord.Cname(name + ".gtm.test", 300, target);
    }
}
