package io.millrace.gtm.zone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ZonesTest {

    private static ZoneNode find(Zones zones, String name) {
        byte[] wire = DnsNames.toWire(name);
        return zones.find(wire, wire.length);
    }

    @Test
    void findsTheServiceBehindWildcardsAndCnames() {
        Zones zones = SampleZones.zones();

        assertThat(zones.serviceFor("WWW.gtm.test.")).isEqualTo("www.gtm.test");
        assertThat(zones.serviceFor("a.b.apps.gtm.test")).isEqualTo("*.apps.gtm.test");
        assertThat(zones.serviceFor("to-www.gtm.test")).isEqualTo("www.gtm.test");
        assertThat(zones.serviceFor("loop.gtm.test")).isNull();
        assertThat(zones.serviceFor("host.gtm.test")).isNull();
        assertThat(zones.serviceFor("example.org")).isNull();
    }

    @Test
    void aNameBelongsToTheInnermostDomain() {
        Zones zones = Zones.of(
                List.of(Domain.of("gtm.test", "ns.example"), Domain.of("a.eu.gtm.test", "ns.example")),
                Map.of("*.gtm.test", SampleZones.BY_SOURCE));

        assertThat(find(zones, "x.a.eu.gtm.test").exists()).isFalse();
        assertThat(find(zones, "x.a.eu.gtm.test").soa().record(0).getName()).hasToString("a.eu.gtm.test.");
        assertThat(find(zones, "eu.gtm.test").resolver()).isNull();
        assertThat(find(zones, "eu.gtm.test").soa().record(0).getName()).hasToString("gtm.test.");
    }

    @Test
    void addedTextHidesNoWildcardAndKeepsStaticRecords() {
        List<StaticRecord> records = List.of(
                new StaticRecord.Txt("*.a.test", 60, "wildcard"),
                new StaticRecord.Txt("static.a.test", 60, "static"),
                new StaticRecord.Cname("alias.a.test", 60, "static.a.test"),
                new StaticRecord.Cname("away.a.test", 60, "b.test"));
        Domain domain = Domain.of("a.test", "ns.b.test");
        Zones before =
                Zones.of(List.of(new Domain("a.test", domain.nameServers(), 60, domain.soa(), records)), Map.of());
        assertThat(Stream.of("alias.a.test", "_c.x.a.test", "away.a.test", "b.test")
                        .map(before::textOwner))
                .containsExactly("static.a.test", "_c.x.a.test", null, null);

        Zones zones = before.withText(
                Map.of("_c.x.a.test", List.of("1", "2"), "static.a.test", List.of("3"), "b.test", List.of("4")));
        Function<String, List<String>> texts = name -> find(zones, name).records().stream()
                .map(record -> record.getTTL() + " " + record.rdataToString())
                .toList();
        assertThat(texts.apply("_c.x.a.test")).containsExactly("0 1", "0 2");
        assertThat(texts.apply("static.a.test")).containsExactly("60 static", "60 3");
        assertThat(texts.apply("x.a.test"))
                .isEqualTo(texts.apply("y._c.x.a.test"))
                .containsExactly("60 wildcard");
        assertThat(zones.textOwner("b.test")).isNull();
    }

    @Test
    void findsEachOfManyServices() {
        Map<String, ServiceResolver> services = new HashMap<>();
        for (int i = 0; i < 2000; i++) {
            services.put("s" + i + ".gtm.test", SampleZones.BY_SOURCE);
        }

        Zones zones = Zones.of(List.of(Domain.of("gtm.test", "ns.example")), services);

        assertThat(services.keySet()).allMatch(name -> name.equals(zones.serviceFor(name)));
    }

    @Test
    void theLocalPartOfAnEmailAddressIsOneLabel() {
        assertThat(DnsNames.mailboxToWire("a.b@c")).containsExactly(3, 'a', '.', 'b', 1, 'c', 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "a..b", "a.*.b", "*a.b", "a b", "bücher.example", "\u212a.example"})
    void rejectsInvalidNames(String name) {
        assertThatIllegalArgumentException().isThrownBy(() -> DnsNames.normalize(name));
    }
}
