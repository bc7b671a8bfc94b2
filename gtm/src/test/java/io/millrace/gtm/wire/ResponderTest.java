package io.millrace.gtm.wire;

import static io.millrace.gtm.wire.Queries.answers;
import static io.millrace.gtm.wire.Queries.lines;
import static io.millrace.gtm.wire.Queries.query;
import static io.millrace.gtm.wire.Queries.subnet;
import static io.millrace.gtm.wire.Queries.withEdns;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.zone.SampleZones;
import io.millrace.gtm.zone.Zones;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.Flags;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.Type;

class ResponderTest {

    private static final Zones ZONES = SampleZones.zones();
    private static final String NEGATIVE_SOA =
            "gtm.test. 30 SOA ns1.gtm.test. hostmaster.gtm.test. 1 7200 1800 1209600 30";

    private Responder responder = responder(false, "198.51.100.7");

    private static Responder responder(boolean tcp, String source) {
        return new Responder(
                new Requester(tcp).set(new InetSocketAddress(SampleZones.ip(source), 5000)), new SplittableRandom(1));
    }

    private Message ask(Message query) throws IOException {
        return ask(query.toWire());
    }

    private Message ask(byte[] query) throws IOException {
        assertThat(responder.respond(query, query.length, ZONES)).isTrue();
        return new Message(Arrays.copyOf(responder.response(), responder.length()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            www          | A     | NOERROR  | 192.0.2.2                            | false
            www          | AAAA  | NOERROR  |                                      | true
            www          | HTTPS | NOERROR  |                                      | true
            www          | NS    | NOERROR  |                                      | true
            www          | ANY   | NOERROR  | 192.0.2.2                            | false
            www          | MX    | NOERROR  | 0 .                                  | false
            mail         | MX    | NOERROR  | 10 host.gtm.test. 65535 mx.example.net. | false
            mail         | A     | NOERROR  |                                      | true
            _sip._tcp    | SRV   | NOERROR  | 1 2 5060 host.gtm.test.              | false
            below.www    | A     | NXDOMAIN |                                      | true
            x.y.apps     | A     | NOERROR  | 192.0.2.2                            | false
            apps         | A     | NOERROR  |                                      | true
            alias        | HTTPS | NOERROR  | cdn.example.net.                     | false
            host         | AAAA  | NOERROR  | 2001:db8:0:0:0:0:0:10                | false
            host         | ANY   | NOERROR  | 192.0.2.10                           | false
            ns1          | A     | NOERROR  | 192.0.2.53                           | false
            b.deep       | A     | NOERROR  |                                      | true
            deep         | ANY   | NOERROR  |                                      | true
            c.deep       | A     | NXDOMAIN |                                      | true
            any.wild     | A     | NOERROR  | 192.0.2.12                           | false
            any.wild     | AAAA  | NOERROR  |                                      | true
            named.wild   | A     | NOERROR  |                                      | true
            y.named.wild | A     | NXDOMAIN |                                      | true
            x.*.wild     | A     | NXDOMAIN |                                      | true
            link         | CNAME | NOERROR  | host.gtm.test.                       | false
            link         | TXT   | NOERROR  | host.gtm.test.                       | true
            x.links      | A     | NOERROR  | link.gtm.test. host.gtm.test. 192.0.2.10 | false
            to-www       | A     | NOERROR  | www.gtm.test. 192.0.2.2              | false
            away         | A     | NOERROR  | example.org.                         | false
            dangling     | A     | NXDOMAIN | nothing.gtm.test.                    | true
            loop         | A     | NOERROR  | loop.gtm.test.                       | false
            """)
    void answersWithinTheDomain(String name, String type, String rcode, String answers, boolean soa)
            throws IOException {
        Message response = ask(query(name + ".gtm.test", Type.value(type)));

        // The service's shorter TTL bounds its NODATA.
        String expectedSoa = name.equals("www") ? NEGATIVE_SOA.replace(" 30 SOA", " 10 SOA") : NEGATIVE_SOA;
        assertThat(Rcode.string(response.getRcode())).isEqualTo(rcode);
        assertThat(String.join(" ", answers(response))).isEqualTo(answers == null ? "" : answers);
        assertThat(String.join("", lines(response, Section.AUTHORITY))).isEqualTo(soa ? expectedSoa : "");
        assertThat(response.getHeader().printFlags().strip()).isEqualTo("qr aa rd");
        assertThat(response.getOPT()).isNull();
    }

    @Test
    void servesTheApex() throws IOException {
        Message ns = ask(query("gtm.test", Type.NS));

        assertThat(answers(ns)).containsExactly("ns1.gtm.test.", "ns2.example.com.");
        assertThat(lines(ns, Section.ADDITIONAL))
                .containsExactly("ns1.gtm.test. 3600 A 192.0.2.53", "ns1.gtm.test. 3600 AAAA 2001:db8:0:0:0:0:0:53");
        assertThat(lines(ask(query("gtm.test", Type.ANY)), Section.ANSWER))
                .containsExactly(NEGATIVE_SOA.replace(" 30 SOA", " 3600 SOA"));
        assertThat(answers(ask(query("gtm.test", Type.CAA)))).containsExactly("0 issue \"ca.example\"");
    }

    @Test
    void textBesideAServiceIsSentAsWritten() throws IOException {
        TXTRecord txt = (TXTRecord)
                ask(query("www.gtm.test", Type.TXT)).getSection(Section.ANSWER).get(0);

        assertThat(txt.getStringsAsByteArrays().get(0))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("say \"hi\" \\065 é");
    }

    @ParameterizedTest
    @ValueSource(strings = {"wWw.GtM.tEsT", "LiNk.gtm.TEST", "A\\000\\.\\255.WILD.gtm.test"})
    void keepsTheLetterCaseOfTheQuestion(String name) throws IOException {
        Message response = ask(query(name, Type.A));

        assertThat(response.getQuestion().getName()).hasToString(name + ".");
        assertThat(response.getSection(Section.ANSWER).get(0).getName()).hasToString(name + ".");
    }

    @ParameterizedTest
    @CsvSource({"example.com, A", "test, NS", "xgtm.test, A", "gtm.test, AXFR", "gtm.test, IXFR"})
    void refusesOtherDomainsAndTransfers(String name, String type) throws IOException {
        Message response = ask(withEdns(query(name, Type.value(type))));

        assertThat(response.getRcode()).isEqualTo(Rcode.REFUSED);
        assertThat(response.getHeader().getFlag(Flags.AA)).isFalse();
        assertThat(response.getOPT()).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({
        "www, 203.0.113.0, 24, 192.0.2.1, 24",
        "www, 203.0.113.9, 32, 192.0.2.1, 24",
        "www, 203.0.0.0, 16, 192.0.2.2, 24",
        "www, 2001:db8::, 56, 192.0.2.2, 48",
        "to-www, 203.0.113.0, 24, 192.0.2.1, 24",
        "host, 203.0.113.0, 24, 192.0.2.10, 0"
    })
    void answersByClientSubnetAndReportsTheScope(String name, String address, int bits, String answer, int scope)
            throws IOException {
        Message response = ask(withEdns(query(name + ".gtm.test", Type.A), subnet(address, bits)));

        assertThat(answers(response)).endsWith(answer);
        assertThat(response.getOPT().getOptions())
                .containsExactly(new ClientSubnetOption(bits, scope, SampleZones.ip(address)));
    }

    @Test
    void usesTheResolversAddressWithoutASubnet() throws IOException {
        responder = responder(false, "203.0.113.5");

        Message optOut = ask(withEdns(query("www.gtm.test", Type.A), subnet("0.0.0.0", 0)));

        assertThat(answers(optOut)).containsExactly("192.0.2.1");
        assertThat(optOut.getOPT().getOptions()).containsExactly(subnet("0.0.0.0", 0));
        assertThat(ask(withEdns(query("www.gtm.test", Type.A))).getOPT().getOptions())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "8, 00031800cb0071",
        "8, 00011800cb007100",
        "8, 00011700cb0071",
        "8, 00012100cb00710000",
        "8, 00011818cb0071",
        "8, 0001",
        "10, 01020304"
    })
    void malformedOptionsGetFormerrWithOpt(int code, String data) throws IOException {
        Message response = ask(withEdns(
                query("www.gtm.test", Type.A),
                new GenericEDNSOption(code, HexFormat.of().parseHex(data))));

        assertThat(response.getRcode()).isEqualTo(Rcode.FORMERR);
        assertThat(response.getOPT().getOptions()).isEmpty();
    }

    @Test
    void echoesOnlyWhatItKnowsOfEdns() throws IOException {
        Message query = query("gtm.test", Type.SOA);
        query.addRecord(new OPTRecord(100, 0, 0, 0x8040, new GenericEDNSOption(100, new byte[3])), Section.ADDITIONAL);

        assertThat(ask(query).getOPT()).isEqualTo(new OPTRecord(1232, 0, 0, 0x8000));
    }

    @Test
    void laterEdnsVersionsGetBadvers() throws IOException {
        Message query = query("gtm.test", Type.SOA);
        query.addRecord(new OPTRecord(1232, 0, 1), Section.ADDITIONAL);

        Message response = ask(query);

        assertThat(response.getRcode()).isEqualTo(Rcode.BADVERS);
        assertThat(response.getOPT().getVersion()).isZero();
        assertThat(answers(response)).isEmpty();
    }

    @Test
    void truncatesWhatDoesNotFit() throws IOException {
        Message plain = ask(query("many.gtm.test", Type.A));
        Message large = ask(withEdns(query("long.gtm.test", Type.TXT)));

        assertThat(plain.getHeader().getFlag(Flags.TC)).isTrue();
        assertThat(answers(plain)).isEmpty();
        assertThat(large.getHeader().getFlag(Flags.TC)).isTrue();
        assertThat(large.getOPT()).isNotNull();
        assertThat(answers(ask(withEdns(query("many.gtm.test", Type.A))))).hasSize(40);

        responder = responder(true, "198.51.100.7");
        assertThat(answers(ask(query("long.gtm.test", Type.TXT))).get(0).replaceAll("[\" ]", ""))
                .isEqualTo("x".repeat(2000));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "0000 0000 0000 0000",
                "0001 0000 0000 0000 0161",
                "0001 0000 0000 0000 c00c 0001 0001",
                "0001 0000 0000 0000 c004 0001 0001",
                "0001 0000 0000 0000 00 0001 0001 ff",
                "0002 0000 0000 0000 00 0001 0001 00 0001 0001",
                "0001 0000 0000 0001 00 0001 0001",
                "0001 0000 0000 0002 00 0001 0001 00 0029 0200 00000000 0000 00 0029 0200 00000000 0000",
                "0001 0000 0000 0001 00 0001 0001 016100 0029 0200 00000000 0000",
                "0001 0000 0001 0000 00 0001 0001 00 0029 0200 00000000 0000"
            })
    void malformedMessagesGetFormerr(String afterFlags) throws IOException {
        Message response = ask(HexFormat.of().parseHex("12340000" + afterFlags.replace(" ", "")));

        assertThat(response.getRcode()).isEqualTo(Rcode.FORMERR);
        assertThat(response.getHeader().getID()).isEqualTo(0x1234);
    }

    @Test
    void otherOpcodesGetNotimp() throws IOException {
        Message update = new Message();
        update.getHeader().setOpcode(Opcode.UPDATE);

        Message response = ask(update);

        assertThat(response.getRcode()).isEqualTo(Rcode.NOTIMP);
        assertThat(response.getHeader().getOpcode()).isEqualTo(Opcode.UPDATE);
    }

    @Test
    void neverAnswersAResponseOrAFragment() throws IOException {
        byte[] response = ask(query("www.gtm.test", Type.A)).toWire();

        assertThat(responder.respond(response, response.length, ZONES)).isFalse();
        assertThat(responder.respond(new byte[11], 11, ZONES)).isFalse();
    }

    @Test
    void varyingTheQuestionDoesNotEscapeTheRateLimit() throws IOException {
        assertThat(identity("a.gtm.test", Type.A)).isEqualTo(identity("b.gtm.test", Type.TXT));
        assertThat(identity("a.wild.gtm.test", Type.A)).isEqualTo(identity("B.wild.gtm.test", Type.A));
        assertThat(identity("www.gtm.test", 1000)).isEqualTo(identity("www.gtm.test", 1001));
        assertThat(identity("away.gtm.test", 1000)).isEqualTo(identity("away.gtm.test", 1001));
        assertThat(identity("www.gtm.test", Type.A)).isNotEqualTo(identity("host.gtm.test", Type.A));
    }

    private long identity(String name, int type) throws IOException {
        ask(query(name, type));
        return responder.identity();
    }
}
