package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.tls.QuicHandshake;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionIdGenerator;
import io.netty.handler.codec.quic.QuicServerCodecBuilder;
import io.netty.handler.codec.quic.QuicSslEngine;
import io.netty.handler.codec.quic.QuicTokenHandler;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One of Netty's QUIC codecs: the connections of one worker on one local address, with one set of limits. */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored")
final class QuicServer {
    /** The control stream, two for QPACK, and some that clients open to test extensibility. */
    private static final int UNIDIRECTIONAL_STREAMS = 8;

    private static final int UNIDIRECTIONAL_WINDOW_BYTES = 4096;

    /** quiche also takes this as the number of addresses that it remembers, and may not forget old ones. */
    private static final int CONNECTION_IDS = 32;

    /** What all Initial packets of one connection have in common. */
    private record Sender(InetSocketAddress address, String sourceId) {}

    private final QuicRouter router;
    private final QuicWorker shared;
    private final Worker worker;
    private final QuicAcceptor acceptor;
    private final InetSocketAddress local;
    private final QuicLimits limits;
    private final CodecChannel channel;
    private final MovedClients moved = new MovedClients();
    private final int number;
    private final Runnable turnEnd = this::onTurnEnd;
    private final Map<Sender, QuicConnection> awaitingHello = new HashMap<>();

    /** Set while the codec reads an Initial packet. */
    private @Nullable Sender sender;

    private boolean turnEndDue;
    private boolean retryForced;
    private boolean retired;
    private int connections;

    QuicServer(
            QuicRouter router, QuicWorker shared, QuicAcceptor acceptor, InetSocketAddress local, QuicLimits limits) {
        this.router = router;
        this.shared = shared;
        this.worker = shared.worker;
        this.acceptor = acceptor;
        this.local = local;
        this.limits = limits;
        this.channel = new CodecChannel(local, this::send);
        this.number = shared.add(this);
        channel.config().setAllocator(worker.allocator());
        channel.pipeline().addLast(codec());
        worker.loop().register(channel);
    }

    private ChannelHandler codec() {
        return new QuicServerCodecBuilder()
                .sslEngineProvider(this::prepare)
                .sslTaskExecutor(this::onTlsTask)
                .handler(new ChannelInitializer<QuicChannel>() {
                    @Override
                    protected void initChannel(QuicChannel opened) {
                        onOpened(opened);
                    }
                })
                .tokenHandler(new Tokens())
                .connectionIdAddressGenerator(new Ids())
                .localConnectionIdLength(PacketHeader.ID_BYTES)
                .activeConnectionIdLimit(CONNECTION_IDS)
                .activeMigration(true)
                .maxIdleTimeout(limits.idleNanos(), TimeUnit.NANOSECONDS)
                .initialMaxData(limits.connectionWindowBytes())
                .initialMaxStreamsBidirectional(limits.maxStreams())
                .initialMaxStreamDataBidirectionalRemote(limits.windowBytes())
                .initialMaxStreamsUnidirectional(UNIDIRECTIONAL_STREAMS)
                .initialMaxStreamDataUnidirectional(UNIDIRECTIONAL_WINDOW_BYTES)
                .maxSendUdpPayloadSize(CodecBuffers.PACKET_BYTES)
                .option(ChannelOption.ALLOCATOR, shared.buffers())
                .streamOption(ChannelOption.ALLOCATOR, worker.allocator())
                .build();
    }

    private QuicSslEngine prepare(QuicChannel opening) {
        QuicHandshake handshake = new QuicHandshake(acceptor.tls(), worker.allocator());
        opening.pipeline().addLast(new QuicConnection(shared, acceptor, opening, handshake, limits, moved));
        return handshake.engine();
    }

    private void onOpened(QuicChannel opened) {
        QuicConnection connection = opened.pipeline().get(QuicConnection.class);
        connections++;
        opened.closeFuture().addListener(unused -> worker.tryExecute(() -> onClosed(connection)));
        Sender opener = sender;
        if (opener != null) {
            awaitingHello.put(opener, connection);
            opened.closeFuture().addListener(unused -> awaitingHello.remove(opener, connection));
        }
        connection.onOpened();
    }

    /** A connection's first task follows its ClientHello. Netty does not say whose task it is, but the packet does. */
    private void onTlsTask(Runnable task) {
        QuicConnection connection = awaitingHello.remove(sender);
        if (connection == null) {
            task.run();
        } else {
            connection.onHello(task);
        }
    }

    private void onClosed(QuicConnection connection) {
        connections--;
        connection.onClosed();
        if (retired) {
            closeIfIdle();
        }
    }

    QuicLimits limits() {
        return limits;
    }

    /** A connection ID must not lead a client to a listener that it cannot reach. */
    boolean serves(InetSocketAddress to) {
        return local.equals(to)
                || (local.getPort() == to.getPort() && local.getAddress().isAnyLocalAddress());
    }

    /** The datagram remains the caller's, and may be changed. */
    void receive(InetSocketAddress from, ByteBuf datagram) {
        boolean initial = PacketHeader.isInitial(datagram);
        if (initial && !mayOpen(from, datagram)) {
            return;
        }
        worker.memory().noteRead(datagram.readableBytes());
        if (!turnEndDue) {
            turnEndDue = true;
            worker.execute(turnEnd);
        }
        sender = initial ? new Sender(from, PacketHeader.sourceId(datagram)) : null;
        channel.pipeline().fireChannelRead(new DatagramPacket(datagram.retain(), local, moved.shown(from)));
        sender = null;
    }

    private boolean mayOpen(InetSocketAddress from, ByteBuf initial) {
        if (PacketHeader.tokenLengthIndex(initial) == PacketHeader.NONE) {
            acceptor.onDropped();
            return false;
        }
        return acceptor.admits(from);
    }

    /** Answers an Initial packet that has no token with a Retry. */
    void retry(InetSocketAddress from, ByteBuf initial) {
        retryForced = true;
        try {
            receive(from, initial);
        } finally {
            retryForced = false;
        }
    }

    /** The codec holds back its acknowledgements until this, so that they cover all datagrams of the turn. */
    private void onTurnEnd() {
        turnEndDue = false;
        channel.pipeline().fireChannelReadComplete();
        worker.memory().enforce();
    }

    void retire() {
        retired = true;
        closeIfIdle();
    }

    boolean closeIfIdle() {
        if (connections == 0) {
            close();
        }
        return connections == 0;
    }

    boolean closed() {
        return !channel.isOpen();
    }

    void close() {
        shared.remove(number);
        channel.close();
    }

    private void send(DatagramPacket packet) {
        try {
            acceptor.send(packet.content(), local, moved.real(packet.recipient()));
        } finally {
            packet.release();
        }
    }

    private final class Tokens implements QuicTokenHandler {
        @Override
        public boolean writeToken(ByteBuf out, ByteBuf originalId, InetSocketAddress client) {
            boolean needed = retryForced || shared.busy() || acceptor.crowded();
            if (needed) {
                shared.tokens.write(out, originalId, client.getAddress(), worker.coarseNanos());
                acceptor.onRetry();
            }
            return needed;
        }

        @Override
        public int validateToken(ByteBuf token, InetSocketAddress client) {
            if (shared.tokens.isValid(token, client.getAddress(), worker.coarseNanos())) {
                return acceptor.admitsHandshake() ? RetryTokens.ID_OFFSET : -1;
            }
            acceptor.onDropped();
            return -1;
        }

        @Override
        public int maxTokenLength() {
            return RetryTokens.ID_OFFSET + PacketHeader.ID_BYTES;
        }
    }

    private final class Ids implements QuicConnectionIdGenerator {
        @Override
        public ByteBuffer newId(int length) {
            return router.newId(worker, number);
        }

        @Override
        public ByteBuffer newId(ByteBuffer input, int length) {
            return newId(length);
        }

        @Override
        public int maxConnectionIdLength() {
            return PacketHeader.ID_BYTES;
        }

        @Override
        public boolean isIdempotent() {
            return false;
        }
    }
}
