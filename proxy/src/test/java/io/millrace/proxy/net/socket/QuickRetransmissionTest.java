package io.millrace.proxy.net.socket;

import static io.millrace.proxy.net.socket.QuickRetransmission.IPPROTO_TCP;
import static io.millrace.proxy.net.socket.QuickRetransmission.TCP_RTO_MIN_US;
import static io.millrace.proxy.net.socket.QuickRetransmission.TCP_THIN_LINEAR_TIMEOUTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.netty.channel.epoll.Epoll;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;

final class QuickRetransmissionTest {
    private final QuickRetransmission quick = new QuickRetransmission();

    @Test
    void theKernelHasTheOptionsForBothEnds() throws Exception {
        assumeThat(Epoll.isAvailable()).isTrue();
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket client = SSLSocketFactory.getDefault().createSocket()) {
            quick.accept(client);
            client.connect(server.getLocalSocketAddress());
            try (Socket accepted = server.accept()) {
                quick.accept(accepted);

                assertThat(option(client, TCP_THIN_LINEAR_TIMEOUTS)).isOne();
                assertThat(option(accepted, TCP_THIN_LINEAR_TIMEOUTS)).isOne();
                assumeThat(catchThrowable(() -> option(client, TCP_RTO_MIN_US)))
                        .as("Linux before 6.15")
                        .isNull();
                assertThat(option(client, TCP_RTO_MIN_US))
                        .as("in ticks of the kernel")
                        .isBetween(50_000, 60_000);
                assertThat(option(accepted, TCP_RTO_MIN_US)).isBetween(50_000, 60_000);
            }
        }
    }

    @Test
    void aSocketThatTakesNoOptionsIsNoError() throws Exception {
        Socket closed = new Socket();
        closed.setTcpNoDelay(true);
        closed.close();
        assertThatNoException().isThrownBy(() -> quick.accept(closed));
    }

    private static int option(Socket socket, int name) throws Exception {
        return new io.netty.channel.unix.Socket(QuickRetransmission.descriptor(socket)).getIntOpt(IPPROTO_TCP, name);
    }
}
