package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Greeting;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Request;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Result;
import io.millrace.proxy.net.transfer.TransferMessage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The bytes are those of version 1, which every later release must read. Never change them. */
class UpgradeProtocolTest {

    private static final String REQUEST =
            "00000001 00000001 0002 2f6d 00000001 0001 41 00000001 0001 62 000000000000ea60 ffffffffffffffff";

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    private static TransferMessage message(String kind, byte[] body) {
        return TransferMessage.of(new TransferMessage.Kind(kind), out -> out.write(body));
    }

    @Test
    void onlyThePreviousReleaseAndLaterOnesCanHandOver() {
        assertThat(List.of("0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.10.0", "1.0.0"))
                .filteredOn(release -> new Greeting(1, release, Path.of("/f"), false).isTooOld())
                .containsExactly("0.3.0", "0.4.0");
    }

    @Test
    void readsAndWritesVersion1() throws IOException {
        Request request = new Request(List.of("/m"), Map.of("A", "b"), Duration.ofMinutes(1), null);
        Greeting greeting = new Greeting(1, "0", Path.of("/f"), true);
        byte[] greetingBytes = bytes("00000001 0001 30 0002 2f66 01");
        byte[] resultBytes = bytes("00000003 0002 6e6f");

        assertThat(Request.of(message("upgrade", bytes(REQUEST)))).isEqualTo(request);
        assertThat(Greeting.of(message("node", greetingBytes))).isEqualTo(greeting);
        assertThat(Result.of(message("result", resultBytes))).isEqualTo(new Result(3, "no"));
        assertThat(request.message().body()).hasBinaryContent(bytes(REQUEST));
        assertThat(greeting.message().body()).hasBinaryContent(greetingBytes);
        assertThat(new Result(3, "no").message().body()).hasBinaryContent(resultBytes);
    }

    @Test
    void ignoresFieldsOfALaterRelease() throws IOException {
        assertThat(Request.of(message("upgrade", bytes(REQUEST + "0102"))).command())
                .containsExactly("/m");
    }

    @Test
    void namesAVersionThatItDoesNotSpeak() {
        assertThatThrownBy(() -> Request.of(message("upgrade", bytes("00000002"))))
                .hasMessage("version 2 of the upgrade protocol (expected: 1)");
    }

    @Test
    void aDamagedRequestIsRefusedOrUsable() {
        Random random = new Random(34);
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] body = bytes(REQUEST);
            body[random.nextInt(body.length)] = (byte) random.nextInt();
            int length = random.nextBoolean() ? body.length : random.nextInt(body.length);
            try {
                Request request = Request.of(message("upgrade", Arrays.copyOf(body, length)));
                assertThat(request.command()).isNotEmpty();
                assertThat(request.timeout()).isPositive();
            } catch (IOException expected) {
                refused++;
            }
        }
        assertThat(refused).isBetween(2_500, 4_999);
    }
}
