package io.millrace.proxy.feature.discovery;

import static io.millrace.proxy.feature.discovery.ScriptedRegistry.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.ReservedPort;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

class SrvSourceTest {
    private static final String NAME = "_http._tcp.a.test.";

    @AutoClose
    private final Background background = new Background();

    private final InetSocketAddress address =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPort.next());

    @AutoClose
    private final DatagramSocket udp = new DatagramSocket(address);

    private volatile List<Record> zone = List.of();
    private volatile int udpAnswers = Integer.MAX_VALUE;
    private volatile int rcode = Rcode.NOERROR;
    private volatile boolean glue = true;

    SrvSourceTest() throws IOException {
        var unused = background.start(() -> {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[512], 512);
                udp.receive(packet);
                packet.setData(answer(Arrays.copyOf(packet.getData(), packet.getLength()), udpAnswers));
                udp.send(packet);
            }
        });
    }

    private ServerSocket serveTcp() throws IOException {
        ServerSocket tcp = new ServerSocket(address.getPort(), 5, address.getAddress());
        var unused = background.start(() -> {
            while (true) {
                try (Socket client = tcp.accept()) {
                    DataInputStream in = new DataInputStream(client.getInputStream());
                    byte[] response = answer(in.readNBytes(in.readUnsignedShort()), Integer.MAX_VALUE);
                    client.getOutputStream()
                            .write(ByteBuffer.allocate(2 + response.length)
                                    .putShort((short) response.length)
                                    .put(response)
                                    .array());
                    // Closes the connection just as it is used again.
                    in.read();
                }
            }
        });
        return tcp;
    }

    private byte[] answer(byte[] bytes, int most) throws IOException {
        Message message = new Message(bytes);
        Record question = message.getQuestion();
        message.getHeader().setFlag(Flags.QR);
        message.getHeader().setFlag(Flags.AA);
        message.getHeader().setRcode(rcode);
        zone.stream()
                .filter(each -> each.getName().equals(question.getName()) && each.getType() == question.getType())
                .limit(most)
                .forEach(each -> message.addRecord(each, Section.ANSWER));
        zone.stream()
                .filter(each -> glue && each.getType() != Type.SRV)
                .forEach(each -> message.addRecord(each, Section.ADDITIONAL));
        return message.toWire();
    }

    private void serve(String... lines) throws IOException {
        List<Record> records = new ArrayList<>();
        for (String line : lines) {
            String[] words = line.split(" ", 3);
            records.add(Record.fromString(
                    Name.fromString(words[0].equals("@") ? NAME : words[0]),
                    Type.value(words[1]),
                    DClass.IN,
                    0,
                    words[2],
                    Name.root));
        }
        zone = records;
    }

    private EndpointSource source(Integer port) {
        Duration second = Duration.ofSeconds(1);
        NamePolicy dns = new NamePolicy(
                List.of(), NamePolicy.Families.IPV4_FIRST, Duration.ofSeconds(20), second, second, second);
        return new SourceConfig.OfSrv(NAME, List.of(address), port, dns)
                .open(Duration.ofSeconds(10), new RegistryClients(new OutgoingHttp()), null);
    }

    @Test
    @SuppressWarnings("try")
    void prioritiesBecomeTiersAndTcpBringsWhatUdpCuts() throws Exception {
        serve(
                "@ SRV 20 0 81 b.test.",
                "@ SRV 10 3 80 a.test.",
                "@ SRV 5 1 80 .",
                "a.test. A 10.0.0.1",
                "a.test. AAAA fd00::1",
                "b.test. AAAA fd00::2");
        udpAnswers = 1;
        try (ServerSocket tcp = serveTcp()) {
            EndpointSource source = source(null);
            List<Instance> found = source.next();
            assertThat(texts(found))
                    .containsExactly("priority-10 10.0.0.1:80 3 READY", "priority-20 [fd00:0:0:0:0:0:0:2]:81 1 READY");
            assertThat(found)
                    .map(each -> each.hostName() + " " + each.tier())
                    .containsExactlyInAnyOrder("a.test 0", "b.test 1");
            serve("@ SRV 20 0 81 b.test.", "b.test. AAAA fd00::2");
            assertThat(source.next()).map(Instance::tier).containsExactly(0);
        }
    }

    @Test
    void aTargetHasItsOtherFamilyAsAFallbackWithAndWithoutGlue() throws Exception {
        serve("@ SRV 1 1 80 a.test.", "a.test. A 10.0.0.1", "a.test. AAAA fd00::1");
        for (boolean withGlue : List.of(true, false)) {
            glue = withGlue;
            EndpointSource source = source(null);
            List<Instance> found = source.next();
            assertThat(found).map(each -> each.fallback().address()).containsExactly(InetAddress.ofLiteral("fd00::1"));
            assertThat(source.next()).isEqualTo(found);
        }
    }

    @Test
    void aTargetWithSeveralAddressesOfAFamilyHasNoFallback() throws Exception {
        serve("@ SRV 1 1 80 a.test.", "a.test. A 127.0.0.1", "a.test. A 127.0.0.2", "a.test. AAAA fd00::1");
        assertThat(source(null).next()).hasSize(2).allMatch(each -> each.fallback() == null);
    }

    @Test
    void overUdpAloneAShortResponseThatHasShrunkIsComplete() throws Exception {
        serve("@ SRV 1 1 80 a.test.", "@ SRV 1 1 80 b.test.", "a.test. A 10.0.0.1", "b.test. A 10.0.0.2");
        EndpointSource source = source(null);
        assertThat(source.next()).hasSize(2);

        serve("@ SRV 1 1 80 a.test.", "a.test. A 10.0.0.1");
        assertThat(source.next()).hasSize(1);
    }

    @Test
    void aRecordThatUdpMayHaveCutStaysForTwentySeconds() throws Exception {
        udpAnswers = 1;
        serve("@ SRV 1 1 80 a.test.", "@ SRV 1 1 80 b.test.", "a.test. A 10.0.0.1", "b.test. A 10.0.0.2");
        EndpointSource source = source(null);
        assertThat(source.next()).hasSize(1);

        serve("@ SRV 1 1 80 b.test.", "@ SRV 1 1 80 a.test.", "a.test. A 10.0.0.1", "b.test. A 10.0.0.2");
        for (int cut = 1; cut < SrvSource.CUT_RESPONSES_TO_REMOVE; cut++) {
            assertThat(source.next()).hasSize(2);
            assertThat(Duration.ofNanos(source.pauseNanos() * SrvSource.CUT_RESPONSES_TO_REMOVE))
                    .isLessThan(Duration.ofSeconds(20));
        }
        assertThat(source.next()).hasSize(1);
    }

    @Test
    void targetsWithoutAdditionalRecordsAreResolvedAndThePortCanBeReplaced() throws Exception {
        serve(
                "@ SRV 1 1 80 a.test.",
                "@ SRV 1 1 80 b.test.",
                "@ SRV 1 1 80 none.test.",
                "a.test. A 10.0.0.1",
                "b.test. AAAA fd00::2");
        glue = false;
        assertThat(texts(source(8443).next()))
                .containsExactly("priority-1 10.0.0.1:8443 1 READY", "priority-1 [fd00:0:0:0:0:0:0:2]:8443 1 READY");
    }

    @Test
    void aFailingServerIsAnErrorAndAnUnknownNameAnEmptySet() throws Exception {
        rcode = Rcode.SERVFAIL;
        assertThatThrownBy(source(null)::next).isInstanceOf(IOException.class).hasMessageEndingWith("answers SERVFAIL");
        rcode = Rcode.NXDOMAIN;
        assertThat(source(null).next()).isEmpty();
    }
}
