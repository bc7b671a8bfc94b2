package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CLibrary;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.netty.buffer.Unpooled;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.Native;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is special about sockets that are their descriptors. */
@Timeout(30)
@ExtendWith(CleanState.class)
class EpollSocketIT {

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_INFO = 11;
    private static final int SEGS_OUT_AT = 136;

    private final Queue<EpollSocket> opened = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private Workers workers;
    private Worker worker;

    @BeforeEach
    void start() {
        assumeTrue(Epoll.isAvailable());
        workers = new Workers(1, Transport.EPOLL, 1, 4);
        worker = workers.all().get(0);
    }

    @AfterEach
    void close() {
        if (workers != null) {
            workers.close();
        }
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private EpollSocket awaitOpened() {
        Await.until("opened", () -> !opened.isEmpty());
        return opened.remove();
    }

    private static boolean sendsPromptly(EpollSocket socket) {
        try {
            return socket.descriptor().calls().isTcpNoDelay();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void send(EpollSocket socket) {
        socket.write(Unpooled.wrappedBuffer(new byte[] {1}), 1);
    }

    @Test
    void neverHoldsASecondSmallPieceBack() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            EpollSocket socket = connectTo(server);
            onLoop(() -> {
                send(socket);
                assertThat(sendsPromptly(socket)).as("when one is sent").isFalse();
                send(socket);
                assertThat(sendsPromptly(socket)).as("when two are sent").isTrue();
                socket.close();
            });
        }
    }

    @Test
    void sendsPromptlyFromTheStartWhereItWasAccepted() throws Exception {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        ListeningSocket listening = Sockets.bind(worker, any, 1, new Accepting());
        onLoop(() -> listening.accepting(true));
        try (Socket client =
                new Socket(listening.address().getAddress(), listening.address().getPort())) {
            EpollSocket socket = awaitOpened();
            assertThat(socket.remoteAddress()).isEqualTo(client.getLocalSocketAddress());
            onLoop(() -> {
                assertThat(sendsPromptly(socket)).isTrue();
                socket.close();
            });
        }
        listening.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void inputBehindUnreadInputCausesNoEventAndIsNotLost(boolean endsWhilePaused) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            EpollSocket socket = connectTo(server);
            Recorder events = new Recorder();
            socket.handler(events);
            try (Socket peer = server.accept()) {
                peer.setTcpNoDelay(true);
                int sent = 0;
                for (; watchesInput(socket); sent++) {
                    assertThat(sent).as("packets that woke the worker").isLessThan(1000);
                    peer.getOutputStream().write(1);
                    onLoop(() -> socket.reading(false));
                }
                peer.sendUrgentData(2);
                peer.getOutputStream().write(new byte[100]);
                if (endsWhilePaused) {
                    peer.shutdownOutput();
                }
                int paused = sent + 100;
                onLoop(() -> socket.reading(true));
                Await.until("all is read", () -> events.dataBytes() == paused);
                if (!endsWhilePaused) {
                    peer.getOutputStream().write(3);
                    Await.until("later input is read", () -> events.dataBytes() == paused + 1);
                }
                onLoop(socket::close);
            }
        }
    }

    /** Asks the kernel for the socket's entry in the epoll sets of this process. */
    private static boolean watchesInput(EpollSocket socket) throws IOException {
        Pattern entry = Pattern.compile("tfd: +" + socket.fd().intValue() + " events: +(\\p{XDigit}+)");
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fdinfo"))) {
            for (Path descriptor : descriptors) {
                try {
                    Matcher found = entry.matcher(Files.readString(descriptor));
                    if (found.find()) {
                        return (Long.parseLong(found.group(1), 16) & Native.EPOLLIN) != 0;
                    }
                } catch (IOException ignored) {
                    // Another thread has closed this descriptor.
                }
            }
        }
        throw new AssertionError("the socket is in no epoll set");
    }

    @Test
    void aFallingSendLimitLeavesNothingWaitingInMemory() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            server.setReceiveBufferSize(BUFFER_BYTES);
            EpollSocket socket = connectTo(server);
            socket.handler(new Recorder());
            byte[] much = new byte[BUFFER_BYTES / 2];
            onLoop(() -> {
                socket.countSent(64 << 20);
                for (int writes = 0; socket.writable(); writes++) {
                    if (writes == 16) {
                        // Short memory ends the larger limit of a fast transfer.
                        worker.memory().sockets().add(false, Long.MAX_VALUE / 4 * 3);
                    }
                    socket.write(Unpooled.wrappedBuffer(much), much.length);
                }
                assertThat(socket.unsentBytes()).isZero();
                socket.close();
            });
        }
    }

    @Test
    void theLastBytesAndTheEndLeaveInOnePacket() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            EpollSocket socket = connectTo(server);
            onLoop(() -> {
                int before = packetsSent(socket);
                socket.endFollows();
                send(socket);
                // The kernel holds the bytes for 200 ms only, and a first assertion can take longer to load.
                int held = packetsSent(socket);
                socket.endOutput();
                int ended = packetsSent(socket);
                assertThat(held).isEqualTo(before);
                assertThat(ended).isEqualTo(before + 1);
                socket.close();
            });
            assertThat(server.accept().getInputStream().readAllBytes()).containsExactly(1);
        }
    }

    @Test
    void whatAPeerDoesNotReadWaitsInTheKernelAloneWhenMuchIsWrittenAtATime() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            EpollSocket socket = connectTo(server);
            Recorder events = new Recorder();
            socket.handler(events);
            Socket peer = server.accept();
            byte[] much = new byte[BUFFER_BYTES / 2];
            for (int times = 1; times <= 3; times++) {
                int[] written = {0};
                onLoop(() -> {
                    while (socket.writable()) {
                        socket.write(Unpooled.wrappedBuffer(much), much.length);
                        written[0] += much.length;
                    }
                    assertThat(socket.unsentBytes()).isZero();
                });
                assertThat(peer.getInputStream().readNBytes(written[0])).hasSize(written[0]);
                Await.until("told of room", () -> events.heard("writable"));
                events.forgetTold();
            }
            onLoop(socket::close);
        }
    }

    private EpollSocket connectTo(ServerSocket server) {
        InetSocketAddress address = (InetSocketAddress) server.getLocalSocketAddress();
        onLoop(() -> Sockets.connect(worker, address, BUFFER_BYTES, new Connecting()));
        return awaitOpened();
    }

    /** As the kernel counts them (tcpi_segs_out). */
    private static int packetsSent(EpollSocket socket) {
        ByteBuffer info = ByteBuffer.allocateDirect(SEGS_OUT_AT + Integer.BYTES).order(ByteOrder.nativeOrder());
        try {
            socket.descriptor().calls().getRawOpt(IPPROTO_TCP, TCP_INFO, info);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return info.getInt(SEGS_OUT_AT);
    }

    @Test
    void connectsOverBothFamiliesWithOneDescriptorAfterTheOther() throws Exception {
        for (String host : new String[] {"127.0.0.1", "::1", "127.0.0.1", "::1"}) {
            try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName(host))) {
                InetSocketAddress address = (InetSocketAddress) server.getLocalSocketAddress();
                onLoop(() -> Sockets.connect(worker, address, BUFFER_BYTES, new Connecting()));
                EpollSocket socket = awaitOpened();
                onLoop(() -> {
                    assertThat(socket.localAddress().getAddress()).isEqualTo(address.getAddress());
                    socket.close();
                });
            }
        }
        assertThat(failures).isEmpty();
    }

    @Test
    @ExpectedLog("a connection is closed, the event loop cannot watch it: epoll_ctl")
    void whatTheLoopCannotWatchIsClosedAndTheNextOneServed() throws Exception {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        ListeningSocket listening = Sockets.bind(worker, any, 1, new Accepting());
        onLoop(() -> listening.accepting(true));
        InetSocketAddress address = listening.address();
        Recorder events = new Recorder();
        for (boolean watchable : new boolean[] {false, false, true}) {
            try (Socket client = new Socket(address.getAddress(), address.getPort())) {
                EpollSocket socket = awaitOpened();
                socket.handler(events);
                onLoop(() -> {
                    if (!watchable) {
                        makeUnwatchable(socket);
                    }
                    assertThat(socket.begin(true)).isEqualTo(watchable);
                    assertThat(socket.open()).isEqualTo(watchable);
                });
                client.shutdownOutput();
                if (watchable) {
                    Await.until("end", () -> events.heard("end"));
                    onLoop(socket::close);
                }
            }
        }
        Await.until("closed", () -> events.heard("closed"));
        assertThat(events.told()).containsExactly("end", "closed");
        assertThat(failures).isEmpty();
        listening.close();
    }

    /**
     * Puts /dev/null in its place, so that epoll refuses it, as it does when it has no room for another one. Closing it
     * would not do: another thread could open a file under its number.
     */
    private static void makeUnwatchable(EpollSocket socket) {
        try {
            FileDescriptor devNull = FileDescriptor.from("/dev/null");
            int number = socket.fd().intValue();
            int result = CLibrary.call("dup2", devNull.intValue(), number);
            devNull.close();
            assertThat(result).isEqualTo(number);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private final class Connecting implements ConnectListener {
        @Override
        public void onConnected(TcpSocket socket) {
            socket.handler(new Recorder());
            opened.add((EpollSocket) socket);
        }

        @Override
        public void onConnectFailed(Throwable cause) {
            failures.add(cause);
        }
    }

    private final class Accepting implements AcceptListener {
        @Override
        public void onAccepted(TcpSocket socket) {
            opened.add((EpollSocket) socket);
        }

        @Override
        public void onAcceptFailed(Throwable cause) {
            failures.add(cause);
        }
    }
}
