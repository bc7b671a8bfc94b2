package io.millrace.proxy.net.tls.hello;

import static io.millrace.proxy.testing.tls.Hellos.block16;
import static io.millrace.proxy.testing.tls.Hellos.bytes;
import static io.millrace.proxy.testing.tls.Hellos.hello;
import static io.millrace.proxy.testing.tls.Hellos.join;
import static io.millrace.proxy.testing.tls.Hellos.record;
import static io.millrace.proxy.testing.tls.Hellos.records;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Hellos;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClientHelloReaderTest {

    /** As a session id. */
    private static final String ZEROS = "\0".repeat(32);

    private static final Set<EcCurve> P256 = Set.of(EcCurve.P256);
    private static final ClientHello NAMED = new ClientHello("a.example.com", ZEROS, List.of("h2", "http/1.1"), P256);
    private static final byte[] MESSAGE =
            hello().name("a.Example.com").protocols("h2", "http/1.1").message();

    @Test
    void readsWhatAClientSaysWhereverItsBytesAreCut() {
        byte[] whole = records(MESSAGE, Hellos.RECORD);
        for (int cut = 0; cut <= whole.length; cut++) {
            ClientHelloReader reader = new ClientHelloReader();
            ByteBuf first = Unpooled.wrappedBuffer(whole, 0, cut);
            HelloOutcome early = reader.readOrNull(first);
            assertThat(early).as("cut at %d", cut).isEqualTo(cut == whole.length ? NAMED : null);
            assertThat(first.isReadable()).isFalse();
            if (cut < whole.length) {
                ByteBuf rest = Unpooled.wrappedBuffer(whole, cut, whole.length - cut);
                assertThat(reader.readOrNull(rest)).as("cut at %d", cut).isEqualTo(NAMED);
            }
            assertThat(ByteBufUtil.getBytes(reader.taken())).isEqualTo(whole);
        }
    }

    @Test
    void putsTheMessageTogetherFromRecordsOfAnySize() {
        for (int recordBytes = 1; recordBytes <= MESSAGE.length; recordBytes++) {
            byte[] spread = records(MESSAGE, recordBytes);
            assertThat(read(spread)).as("records of %d", recordBytes).isEqualTo(NAMED);
            assertThat(readBytewise(spread)).as("records of %d", recordBytes).isEqualTo(NAMED);
        }
    }

    @Test
    void takesNothingBehindTheMessageAndKeepsAllBeforeAsItCame() {
        byte[] hello = records(MESSAGE, 50);
        byte[] behind = bytes(20, 3, 3, 0, 1, 1);
        ByteBuf in = Unpooled.wrappedBuffer(join(hello, behind));
        ClientHelloReader reader = new ClientHelloReader();
        assertThat(reader.readOrNull(in)).isEqualTo(NAMED);
        assertThat(ByteBufUtil.getBytes(in)).isEqualTo(behind);
        assertThat(ByteBufUtil.getBytes(reader.taken())).isEqualTo(hello);
    }

    @Test
    void readsAHelloLargerThanASegmentAndOneLargerThanARecord() {
        byte[] large = hello().name("pq.example.com").postQuantumKey().record();
        assertThat(large.length).isGreaterThan(1460);
        assertThat(name(readBytewise(large))).isEqualTo("pq.example.com");
        byte[] larger = hello().name("large.example.com")
                .extension(21, new byte[20_000])
                .message();
        assertThat(name(read(records(larger, Hellos.RECORD)))).isEqualTo("large.example.com");
    }

    @Test
    void readsWhatTheJdkSays() throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine("www.example.com", 443);
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"http/1.1"});
        engine.setSSLParameters(parameters);
        ByteBuffer out = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), out);
        assertThat(read(Arrays.copyOf(out.array(), out.position())))
                .usingRecursiveComparison()
                .ignoringFields("sessionId")
                .isEqualTo(new ClientHello("www.example.com", ZEROS, List.of("http/1.1"), EcCurve.ALL));
    }

    @Test
    void aClientMaySayNoNameAndHaveNoExtensionsAtAll() {
        assertThat(read(Hellos.bare().record())).isEqualTo(new ClientHello(null, ZEROS, List.of(), Set.of()));
        assertThat(read(hello().record())).isEqualTo(new ClientHello(null, ZEROS, List.of(), P256));
    }

    @Test
    void ecdsaTakesASignatureAndInTls12ACipherForIt() {
        byte[] ecdsa = block16(bytes(4, 3));
        byte[] rsa = block16(bytes(8, 4, 4, 1));
        assertThat(ecdsa(Hellos.bare().extension(13, ecdsa))).isEqualTo(EcCurve.ALL);
        assertThat(ecdsa(Hellos.bare().extension(13, rsa))).isEmpty();
        assertThat(ecdsa(Hellos.bare().extension(13, ecdsa).ciphers(0xc0, 0x2f)))
                .isEmpty();
    }

    @Test
    void theCurvesOfCertificatesAreThoseOfTheSignaturesAndInTls12OfTheGroups() {
        byte[] signatures = block16(bytes(4, 3, 6, 3));
        byte[] groups = block16(bytes(0, 29, 0, 23, 0, 24));
        byte[] tls13 = bytes(2, 3, 4);
        Hellos old = Hellos.bare().extension(13, signatures).extension(10, groups);
        assertThat(ecdsa(old)).containsExactlyInAnyOrder(EcCurve.P256, EcCurve.P384);
        assertThat(ecdsa(old.extension(43, tls13).ciphers(0x13, 1)))
                .containsExactlyInAnyOrder(EcCurve.P256, EcCurve.P521);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "A.b", "xn--bcher-kva.example", "_dmarc.example.com", "1a.2", "a-.b", "1.com"})
    void namesComeInLowerCase(String name) {
        assertThat(name(read(hello().name(name).record()))).isEqualTo(name.toLowerCase(Locale.ROOT));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                ".",
                "a..",
                ".a",
                "a..b",
                "a\0.example.com",
                "a b",
                "a/b",
                "a:443",
                "*.example.com",
                "b\u00fccher.example",
                "127.1",
                "010.0.0.1",
                "2130706433",
                "[::1",
                "127.0.0.256",
                "a\r\nb"
            })
    void whatIsNoNameIsRefused(String name) {
        assertThat(read(hello().name(name).record())).isEqualTo(HelloRefusal.BAD_NAME);
    }

    /** As clients send it that take the host of their URL for the name. */
    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "::1", "[::1]", "2001:DB8::7"})
    void anAddressCountsAsNoName(String address) {
        assertThat(name(read(hello().name(address).record()))).isNull();
    }

    @Test
    void namesHaveTheLengthOfDns() {
        String label = "a".repeat(63);
        String longest = String.join(".", label, label, label, "a".repeat(61));
        assertThat(name(read(hello().name(longest).record()))).isEqualTo(longest);
        assertThat(read(hello().name(longest + "a").record())).isEqualTo(HelloRefusal.BAD_NAME);
        assertThat(read(hello().name("a".repeat(64) + ".com").record())).isEqualTo(HelloRefusal.BAD_NAME);
        assertThat(read(hello().name("a".repeat(300)).record())).isEqualTo(HelloRefusal.BAD_NAME);
    }

    @Test
    void whatIsSaidTwiceIsRefused() {
        assertThat(read(hello().name("a", "b").record())).isEqualTo(HelloRefusal.SEVERAL_NAMES);
        assertThat(read(hello().name("a").name("b").record())).isEqualTo(HelloRefusal.REPEATED_EXTENSION);
        assertThat(read(hello().extension(77, new byte[0])
                        .extension(77, new byte[0])
                        .record()))
                .isEqualTo(HelloRefusal.REPEATED_EXTENSION);
    }

    @Test
    void everyCutOfTheMessageThatItsHeaderDoesNotTellIsMalformed() {
        for (int length = 4; length < MESSAGE.length; length++) {
            byte[] cut = Arrays.copyOf(MESSAGE, length);
            cut[2] = (byte) (length - 4 >> 8);
            cut[3] = (byte) (length - 4);
            boolean withoutExtensions = length == Hellos.bare().message().length;
            HelloOutcome expected =
                    withoutExtensions ? new ClientHello(null, ZEROS, List.of(), Set.of()) : HelloRefusal.MALFORMED;
            assertThat(read(record(cut))).as("%d bytes", length).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0,         0000",
        "0,         ''",
        "0,         0003000000",
        "0,         0006010003616263",
        "0,         000600000361626300",
        "16,        0000",
        "16,        000100",
        "16,        00030268",
        "16,        0003026832ff",
        "13,        0000",
        "13,        0003040308",
        "43,        00",
        "43,        030304ff",
    })
    void extensionsWhoseLengthsDoNotAgreeAreMalformed(int type, String hex) {
        byte[] data = HexFormat.of().parseHex(hex);
        HelloOutcome outcome = read(Hellos.bare().extension(type, data).record());
        assertThat(outcome).isIn(HelloRefusal.MALFORMED, HelloRefusal.BAD_NAME).isInstanceOf(HelloRefusal.class);
    }

    @Test
    void fieldsOfTheMessageHaveTheirBounds() {
        assertThat(read(hello().sessionId(33).record())).isEqualTo(HelloRefusal.MALFORMED);
        assertThat(read(hello().ciphers().record())).isEqualTo(HelloRefusal.MALFORMED);
        assertThat(read(hello().ciphers(1, 2, 3).record())).isEqualTo(HelloRefusal.MALFORMED);
    }

    @ParameterizedTest
    @CsvSource({
        "16030100,          ",
        "1603010000,        EMPTY_RECORD",
        "1603014001,        LONG_RECORD",
        "1602,              OTHER_VERSION",
        "17,                NOT_TLS",
        "00,                NOT_TLS",
        "8046,              ",
        "804601,            SSL2",
        "804602,            NOT_TLS",
        "160301000401ffffff, TOO_LONG",
        "160301000401007ffd, TOO_LONG",
        "160301000401007ffc, ",
        "160301000102,      OTHER_MESSAGE",
        "1603010005010000, ",
        "160301000501000000, MORE_IN_RECORD",
        "160301000101150301, OTHER_RECORD",
        "16030100010115,    OTHER_RECORD",
        "1603010001011603010001001603010000, EMPTY_RECORD",
    })
    void isRefusedWithTheByteThatShowsIt(String hex, HelloRefusal expected) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        assertThat(readBytewise(bytes)).isEqualTo(expected);
        byte[] before = Arrays.copyOf(bytes, bytes.length - 1);
        if (expected != HelloRefusal.OTHER_RECORD) {
            assertThat(read(before)).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "GET /, PLAIN_HTTP",
        "POST /, PLAIN_HTTP",
        "OPTIONS *, PLAIN_HTTP",
        "PRI * HTTP/2.0, PLAIN_HTTP",
        "PROPFIND /, PLAIN_HTTP",
        "VERSION-CONTROL /, PLAIN_HTTP",
        "PROXY TCP4 192.0.2.1, NOT_TLS",
        "GET/, NOT_TLS",
        "Get /, NOT_TLS",
        "ABCDEFGHIJKLMNOPQRSTU, NOT_TLS"
    })
    void httpIsKnownByItsMethod(String text, HelloRefusal expected) {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        assertThat(read(bytes)).isEqualTo(expected);
        assertThat(readBytewise(bytes)).isEqualTo(expected);
        assertThat(read("GET".getBytes(StandardCharsets.US_ASCII))).isNull();
        assertThat(read("SSH-2.0-x".getBytes(StandardCharsets.US_ASCII))).isEqualTo(HelloRefusal.NOT_TLS);
    }

    @Test
    void nothingAboveItsLimitIsKept() {
        byte[] message = hello().extension(21, new byte[30_000]).message();
        byte[] oneByteRecords = records(message, 1);
        ClientHelloReader reader = new ClientHelloReader();
        assertThat(reader.heldBytes()).isZero();
        ByteBuf in = Unpooled.wrappedBuffer(oneByteRecords);
        assertThat(reader.readOrNull(in)).isEqualTo(HelloRefusal.TOO_LONG);
        assertThat(reader.taken().readableBytes()).isLessThanOrEqualTo(ClientHelloReader.MAX_BYTES);
        assertThat(reader.heldBytes()).isLessThanOrEqualTo(ClientHelloReader.MAX_BYTES);
        assertThat(name(read(
                        records(hello().name("a").extension(21, new byte[5_000]).message(), 1))))
                .isEqualTo("a");
    }

    static HelloOutcome read(byte[] bytes) {
        return new ClientHelloReader().readOrNull(Unpooled.wrappedBuffer(bytes));
    }

    static HelloOutcome readBytewise(byte[] bytes) {
        ClientHelloReader reader = new ClientHelloReader();
        HelloOutcome outcome = null;
        for (int i = 0; i < bytes.length && outcome == null; i++) {
            outcome = reader.readOrNull(Unpooled.wrappedBuffer(bytes, i, 1));
        }
        return outcome;
    }

    private static String name(HelloOutcome outcome) {
        return ((ClientHello) outcome).serverNameOrNull();
    }

    private static Set<EcCurve> ecdsa(Hellos hello) {
        return ((ClientHello) read(hello.record())).ecdsa();
    }
}
