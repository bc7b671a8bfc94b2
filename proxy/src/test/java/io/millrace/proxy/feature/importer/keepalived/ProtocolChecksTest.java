package io.millrace.proxy.feature.importer.keepalived;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Type;

final class ProtocolChecksTest {

    @TempDir
    Path directory;

    private ImportResult imported(String settings, String checker) throws Exception {
        String source = "virtual_server 192.0.2.10 53 {|delay_loop 6|%s|real_server 10.0.0.1 53 {|%s|}|}|";
        return Imports.of(
                directory,
                "keepalived.conf",
                source.formatted(settings, checker).replace('|', '\n'));
    }

    private Probe probe(String settings, String checker) throws Exception {
        return Imports.valid(directory, imported(settings, checker))
                .pools()
                .getFirst()
                .healthCheck()
                .probe();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            protocol UDP ; '' ; . ; SOA
            protocol UDP ; name example.com|type a ; example.com. ; A
            protocol UDP ; name _health.1a.example.com.|type TXT ; _health.1a.example.com. ; TXT
            protocol TCP ; name .|type DNSKEY ; . ; DNSKEY
            """)
    void theQueryAsksForTheNameAndType(String protocol, String settings, String name, String type) throws Exception {
        Probe.Udp probe = (Probe.Udp) probe(protocol, "DNS_CHECK {|" + settings + "|}");

        Message query = new Message(probe.send().getBytes(ISO_8859_1));
        assertThat(query.toWire()).hasSize(probe.send().length());
        assertThat(query.getHeader().printFlags().strip()).isEqualTo("rd");
        assertThat(query.getQuestion().getName()).isEqualTo(Name.fromString(name));
        assertThat(query.getQuestion().getType()).isEqualTo(Type.value(type));
        assertThat(query.getQuestion().getDClass()).isEqualTo(DClass.IN);
    }

    @Test
    void onlyAResponseWithNoerrorPassesWhateverItsFlags() throws Exception {
        Probe.Udp probe = (Probe.Udp) probe("protocol UDP", "DNS_CHECK {|}");
        int[] flags = {Flags.QR, Flags.AA, Flags.TC, Flags.RA, Flags.AD, Flags.CD};
        for (int set = 0; set < 1 << flags.length; set++) {
            for (int code = 0; code < 16; code++) {
                Message response = new Message(probe.send().getBytes(ISO_8859_1));
                response.getHeader().setRcode(code);
                for (int bit = 0; bit < flags.length; bit++) {
                    if ((set >> bit & 1) == 1) {
                        response.getHeader().setFlag(flags[bit]);
                    }
                }
                assertThat(Pattern.compile(probe.expectedRegex())
                                .matcher(new String(response.toWire(), ISO_8859_1))
                                .find())
                        .as("%s", response.getHeader())
                        .isEqualTo(code == Rcode.NOERROR && response.getHeader().getFlag(Flags.QR));
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            '' ; DNS_CHECK {|} ; 4 ; 6s
            retry 1|delay_before_retry 2 ; DNS_CHECK {|} ; 2 ; 2s
            '' ; DNS_CHECK {|retry 0|delay_loop 3|} ; 1 ; 3s
            '' ; TCP_CHECK {|} ; 2 ; 1s
            """)
    void eachCheckerHasItsOwnDefaultRetries(String settings, String checker, int fall, String delay) throws Exception {
        assertThat(imported(settings, checker).yaml()).contains("fall: " + fall, "fast-interval: " + delay);
    }

    @ParameterizedTest
    @ValueSource(strings = {"name a..b", "type SRV"})
    void anInvalidQuestionIsRefused(String setting) throws Exception {
        ImportResult result = imported("protocol UDP", "DNS_CHECK {|" + setting + "|}");
        assertThat(result.report().refused()).isOne();
        assertThat(Imports.report(result)).contains("its name or type is not valid");
    }

    @Test
    void anSmtpCheckSendsItsNameAfterTheWholeGreeting() throws Exception {
        Probe.Steps probe = (Probe.Steps) probe("", "SMTP_CHECK {|helo_name lb.test|}");

        assertThat(probe.steps()).extracting(Probe.Step::send).containsExactly("", "HELO lb.test\r\n", "QUIT\r\n");
        assertThat(Pattern.compile(probe.steps().getFirst().expect()).asPredicate())
                .accepts("220 a\r\n", "220-a\r\n220\r\n")
                .rejects("220-a\r\n", "220-a\r\n521 no\r\n", "554 220 no\r\n");
    }
}
