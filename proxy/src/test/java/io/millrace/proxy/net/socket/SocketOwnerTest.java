package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.transfer.NioDescriptors;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SocketOwnerTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"127.0.0.1, INET", "127.0.0.2, INET6", "::1, INET6"})
    void bothSourcesNameTheOwnerUntilItCloses(String address, StandardProtocolFamily family) throws IOException {
        try (ServerSocketChannel server = listen(address)) {
            SocketChannel client = SocketChannel.open(family);
            client.connect(server.getLocalAddress());
            try (SocketChannel accepted = accept(server)) {
                InetSocketAddress from = (InetSocketAddress) accepted.getRemoteAddress();
                InetSocketAddress to = (InetSocketAddress) accepted.getLocalAddress();
                try (client) {
                    assertThat(SocketDiag.find(from, to)).isNotNull().isEqualTo(ProcNetTcp.find(from, to));
                    assertThat(ownerOfPeer(accepted)).hasValue(ownUid());

                    client.shutdownOutput();
                    assertThat(ownerOfPeer(accepted)).hasValue(ownUid());
                }
                assertThat(ownerOfPeer(accepted)).isEmpty();
                assertThat(ProcNetTcp.find(from, to)).matches(entry -> entry == null || !entry.isOpenConnection());
            }
        }
    }

    @Test
    void aLaterConnectionFromTheSamePortDoesNotCount() throws IOException {
        try (ServerSocketChannel server = listen("127.0.0.1");
                SocketChannel second = SocketChannel.open()) {
            // Other tests take their ports from another address.
            SocketChannel first = SocketChannel.open().bind(new InetSocketAddress("127.0.11.1", 0));
            first.connect(server.getLocalAddress());
            try (SocketChannel accepted = accept(server)) {
                first.write(ByteBuffer.allocate(1));
                first.setOption(StandardSocketOptions.SO_LINGER, 0).close();
                second.bind(accepted.getRemoteAddress()).connect(server.getLocalAddress());
                try (SocketChannel later = accept(server)) {
                    assertThat(ownerOfPeer(later)).hasValue(ownUid());
                    assertThat(ownerOfPeer(accepted)).isEmpty();
                }
            }
        }
    }

    @Test
    void aListeningSocketIsNoConnection() throws IOException {
        try (ServerSocketChannel server = listen("127.0.0.1")) {
            InetSocketAddress address = (InetSocketAddress) server.getLocalAddress();
            assertThat(SocketDiag.find(address, new InetSocketAddress(address.getAddress(), 9)))
                    .matches(entry -> entry == null || !entry.isOpenConnection());
        }
    }

    /** Asks through both transports that the admin server can run on. */
    private static OptionalLong ownerOfPeer(SocketChannel accepted) throws IOException {
        OptionalLong owner = SocketOwner.ofPeer(new NioSocketChannel(accepted));
        assertThat(SocketOwner.ofPeer(new EpollSocketChannel(NioDescriptors.of(accepted))))
                .isEqualTo(owner);
        return owner;
    }

    private long ownUid() throws IOException {
        return Integer.toUnsignedLong((int) Files.getAttribute(directory, "unix:uid"));
    }

    private static ServerSocketChannel listen(String address) throws IOException {
        return ServerSocketChannel.open().bind(new InetSocketAddress(address, 0));
    }

    private static SocketChannel accept(ServerSocketChannel server) throws IOException {
        SocketChannel accepted = server.accept();
        accepted.configureBlocking(false);
        return accepted;
    }
}
