package io.millrace.proxy.net.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.unix.FileDescriptor;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransferChannelIT {

    @AutoClose
    private SocketChannel raw;

    @AutoClose
    private TransferChannel receiving;

    @BeforeEach
    void connect(@TempDir Path directory) throws IOException {
        UnixDomainSocketAddress address = UnixDomainSocketAddress.of(directory.resolve("s"));
        try (ServerSocketChannel server =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address)) {
            raw = SocketChannel.open(address);
            receiving = new TransferChannel(server.accept());
        }
    }

    private void sendHex(String hex) throws IOException {
        raw.write(ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", ""))));
    }

    @Test
    void randomMessagesArriveWithWorkingDescriptors() throws IOException {
        Random random = new Random(34);
        try (TransferChannel sending = new TransferChannel(raw)) {
            FileDescriptor[] pipe = FileDescriptor.pipe();
            for (int i = 0; i < 200; i++) {
                byte[] body = new byte[random.nextInt(4) == 0 ? 0 : random.nextInt(30_000)];
                random.nextBytes(body);
                int count = random.nextInt(4);
                sending.send(TransferMessage.of(
                        new TransferMessage.Kind("é" + i),
                        Collections.nCopies(count, pipe[1].intValue()),
                        out -> out.write(body)));

                TransferMessage message = receiving.receive();

                assertThat(message.kind().name()).isEqualTo("é" + i);
                assertThat(message.body().readAllBytes()).isEqualTo(body);
                for (int copy : message.takeDescriptors()) {
                    new FileDescriptor(copy).write(ByteBuffer.allocateDirect(1), 0, 1);
                    TransferMessage.close(copy);
                }
                assertThat(pipe[0].read(ByteBuffer.allocateDirect(8), 0, 8)).isEqualTo(count);
            }
            pipe[0].close();
            pipe[1].close();
        }
    }

    @Test
    void readsTheFramingOfVersion1() throws IOException {
        sendHex("00000002 00000001 00000000 6f6b 07");

        TransferMessage message = receiving.receive();

        assertThat(message.kind().name()).isEqualTo("ok");
        assertThat(message.body().readAllBytes()).containsExactly(7);
    }

    @Test
    void refusesLengthsAboveItsLimits() throws IOException {
        for (String header :
                List.of("00000401 00000000 00000000", "00000000 ffffffff 00000000", "00000000 00000000 00001001")) {
            sendHex(header);
            assertThatThrownBy(receiving::receive).hasMessageContaining("too large");
        }
    }

    @Test
    void tellsSilenceFromAnEnd() throws IOException {
        receiving.timeout(Duration.ofMillis(10));
        assertThatThrownBy(receiving::receive).isInstanceOf(SocketTimeoutException.class);

        sendHex("00000000 00000000 00000001");
        raw.close();
        assertThatThrownBy(receiving::receive).isInstanceOf(EOFException.class);
    }

    @Test
    void nothingFollowsAMessageThatWasSentInPart() throws IOException {
        try (TransferChannel sending = new TransferChannel(raw)) {
            sending.timeout(Duration.ZERO);
            TransferMessage large = TransferMessage.of(
                    new TransferMessage.Kind("large"), out -> out.write(new byte[TransferMessage.MAX_BODY_BYTES]));

            assertThatThrownBy(() -> sending.send(large)).isInstanceOf(SocketTimeoutException.class);

            assertThatThrownBy(receiving::receive).isInstanceOf(EOFException.class);
            assertThatThrownBy(() -> sending.send(TransferMessage.of(new TransferMessage.Kind("next"))))
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void knowsTheProcessAtTheOtherEnd() throws IOException {
        assertThat(receiving.peer().pid()).isEqualTo(ProcessHandle.current().pid());
    }
}
