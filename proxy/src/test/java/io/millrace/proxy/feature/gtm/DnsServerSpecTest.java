package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.server.ResponseRateLimit;
import io.millrace.gtm.server.TcpLimits;
import io.millrace.gtm.zone.Domain;
import io.millrace.gtm.zone.StaticRecord;
import io.millrace.gtm.zone.Zones;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.value.LogTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DnsServerSpecTest {

    /** The domain is on line 6. */
    private static String file(String domain, String more) {
        return """
                gtm:
                  bind: ":53"
                  address-pools: [ { name: p, addresses: [ 192.0.2.1 ] } ]
                  services: [ { name: www.gtm.test, policies: [ { default: [ p ] } ] } ]
                  domains:
                    - { %s }
                  %s
                """.formatted(domain, more);
    }

    private static String withRecords(String records) {
        return file("name: gtm.test, name-servers: [ ns.example.com ], records: [ " + records + " ]", "");
    }

    private static DnsServerConfig server(String file) {
        return ConfigReaderTest.valid(file).find(GtmConfig.class).server();
    }

    private static void assertOneProblemAt(String file, String text, String message) {
        ConfigReader.Invalid invalid = (ConfigReader.Invalid) ConfigReader.read("lb.yaml", file);
        assertThat(invalid.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.message()).contains(message);
            assertThat(file.lines().toList().get(problem.line() - 1).substring(problem.column() - 1))
                    .startsWith(text);
        });
    }

    @Test
    void theDefaultsAreThoseOfTheLibrary() {
        assertThat(server(file("name: GTM.test., name-servers: [ ns1.example.com ]", "")))
                .isEqualTo(new DnsServerConfig(
                        List.of(Domain.of("gtm.test", "ns1.example.com")),
                        ResponseRateLimit.DEFAULT,
                        TcpLimits.DEFAULT,
                        null));
    }

    @Test
    void readsLimitsAndTheQueryLog() {
        String domain = "name: gtm.test, name-servers: [ ns1.example.com ]";

        assertThat(server(file(domain, "rate-limit: off")).rateLimit()).isNull();
        assertThat(server(file(domain, "rate-limit: { rate: 20, slip: 0, exempt: [] }"))
                        .rateLimit())
                .isEqualTo(new ResponseRateLimit(20, 0, List.of()));
        assertThat(server(file(domain, "query-log: stdout")).queryLog().to())
                .isInstanceOf(LogTarget.ToStandardOutput.class);
    }

    @Test
    void namesAreAbsoluteOrRelative() {
        List<Domain> domains = server(withRecords("""
                        { name: "@", type: caa, value: 128 ISSUE "ca.example; a=b" }, \
                        { name: www.gtm.test., type: TXT, value: [ 5, "" ], ttl: 1m }, \
                        { name: "*.a.b", type: CNAME, value: www }""")).domains();

        assertThat(domains.get(0).records())
                .containsExactly(
                        new StaticRecord.Caa("gtm.test", 3600, 128, "issue", "ca.example; a=b"),
                        new StaticRecord.Txt("www.gtm.test", 60, "5"),
                        new StaticRecord.Txt("www.gtm.test", 60, ""),
                        new StaticRecord.Cname("*.a.b.gtm.test", 3600, "www.gtm.test"));
        assertThat(Zones.of(domains, Map.of("www.gtm.test", (query, answer) -> {}))
                        .serviceFor("x.a.b.gtm.test"))
                .isEqualTo("www.gtm.test");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            { name: a, type: A, value: "::1" }                       | "::1"       | wrong address family
            { name: a, type: A, value: 192.0.2.256 }                 | 192.0.2.256 | not an IP address
            { name: a, type: PTR, value: b }                         | PTR         | unknown value
            { name: a, type: MX, value: mail }                       | mail        | not an MX record
            { name: a, type: MX, value: 65536 mail }                 | 65536       | 0..65535
            { name: a, type: MX, value: 10 192.0.2.1 }               | 10 192      | not a host name
            { name: a, type: SRV, value: 0 5060 sip }                | 0 5060      | not an SRV record
            { name: a, type: SRV, value: 0 0 70000 sip }             | 0 0         | 0..65535
            { name: a.gmt.test, type: A, value: 192.0.2.1 }          | a.gmt.test  | name outside the domain
            { name: "a.*.b", type: TXT, value: x }                   | "a.*.b"     | * only as the whole first label
            { name: "@", type: CNAME, value: example.org }           | example.org | CNAME record and other data
            { name: a, type: CNAME, value: [ b, c ] }                | c ]         | CNAME record and other data
            { name: a, type: CNAME, value: 192.0.2.1 }               | 192.0.2.1   | not a host name
            { name: www, type: A, value: 192.0.2.1 }                 | www.gtm     | is a service and has static
            { name: a, type: CAA, value: issue ca.example }          | issue       | not a CAA record
            { name: a, type: TXT, value: x, ttl: 1500ms }            | 1500ms      | fraction of a second
            { name: a, type: TXT, value: x }, { name: A, type: TXT, value: y, ttl: 1s } | y, | differ in their TTL
            """)
    void aWrongRecordIsReportedWhereItStands(String records, String text, String message) {
        assertOneProblemAt(withRecords(records), text, message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name: gtm.test, name-servers: [ ns.gtm.test ]                                | ns.gtm    | has no address
            name: gtm.test, name-servers: [ { name: ns.example, addresses: 192.0.2.5 } ] | 192.0.2.5 | outside the domains
            name: gtm.test, name-servers: [ 192.0.2.5 ]                                  | 192.0.2.5 | not a host name
            name: gtm.test, name-servers: [ ns.example, NS.example. ]                    | NS.       | duplicate name server
            name: gtm.test, name-servers: [ ns.example ], soa: { email: a@b..c }         | a@b       | not an email address
            name: gtm..test, name-servers: [ ns.example ]                                | gtm..     | not a domain name
            name: other.test, name-servers: [ ns.example ]                               | www.gtm   | outside the domains
            """)
    void aWrongDomainIsReportedWhereItStands(String domain, String text, String message) {
        assertOneProblemAt(file(domain, ""), text, message);
    }

    @Test
    void readsMxAndSrvRecords() {
        List<Domain> domains = server(withRecords("""
                        { name: "@", type: MX, value: [ 10 mail, 65535 MX.example.net. ] }, \
                        { name: www, type: MX, value: 0 . }, \
                        { name: _sip._tcp, type: SRV, value: 1 2 5060 www }""")).domains();

        assertThat(domains.get(0).records())
                .containsExactly(
                        new StaticRecord.Mx("gtm.test", 3600, 10, "mail.gtm.test"),
                        new StaticRecord.Mx("gtm.test", 3600, 65535, "mx.example.net"),
                        new StaticRecord.Mx("www.gtm.test", 3600, 0, StaticRecord.NO_TARGET),
                        new StaticRecord.Srv("_sip._tcp.gtm.test", 3600, 1, 2, 5060, "www.gtm.test"));
    }

    /** The service www answers with a CNAME only after a failover. */
    private static String withCnameBackup(String records) {
        return withRecords(records)
                .replace("[ 192.0.2.1 ] }", "[ 192.0.2.1 ] }, { name: cdn, addresses: cdn.example }")
                .replace("default: [ p ]", "default: p, backup: cdn");
    }

    @ParameterizedTest
    @CsvSource({"TXT, x", "CAA, 0 issue ca.example", "MX, 10 mail", "SRV, 0 0 1 sip"})
    void recordsBesideAServiceThatCanAnswerACnameAreRefused(String type, String value) {
        String record = "{ name: www, type: " + type + ", value: " + value + " }";

        assertOneProblemAt(withCnameBackup(record), "www.gtm", "hides its " + type + " records");
        assertThat(server(withCnameBackup(record.replace("www", "_below.www")))
                        .domains()
                        .get(0)
                        .records())
                .hasSize(1);
    }

    @Test
    void warnsOfATargetThatIsAnAlias() {
        String file = withCnameBackup("""
                { name: link, type: CNAME, value: a.example }, \
                { name: "@", type: MX, value: [ 1 link, 2 mail ] }, \
                { name: _a._tcp, type: SRV, value: 0 0 1 www }""").replace("ns.example.com", "www.gtm.test");

        assertThat(((ConfigReader.Valid) ConfigReader.read("lb.yaml", file)).warnings())
                .extracting(warning -> warning.message().split(" can be answered with a CNAME", -1)[0])
                .containsExactlyInAnyOrder("link.gtm.test", "www.gtm.test", "www.gtm.test");
    }

    @Test
    void theExamplesOfTheManualFormOneFileWithTheDefaultLimits() throws IOException {
        StringBuilder file = new StringBuilder();
        Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(Path.of("../docs/recovery/DNS-SERVER.md")))
                .results()
                .forEach(example -> file.append(example.group(1)));

        DnsServerConfig server = server(file.toString());

        assertThat(server.rateLimit()).isEqualTo(ResponseRateLimit.DEFAULT);
        assertThat(server.tcp()).isEqualTo(TcpLimits.DEFAULT);
        assertThat(server.domains().get(0).records()).hasSize(7);
    }
}
