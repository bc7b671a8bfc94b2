package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A port without a network, which remembers what is sent to clients. */
public final class MemoryUdpPort extends UdpPort {
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private volatile Error sendFailure;

    /** What was sent, in its order. Threading: any. */
    public List<String> sent() {
        return sent;
    }

    /** From now on sending ends with {@code failure}; null for no longer. Threading: any. */
    public void failSends(Error failure) {
        sendFailure = failure;
    }

    @Override
    public void pause() {}

    @Override
    public List<Integer> descriptors() {
        return List.of();
    }

    @Override
    public InetSocketAddress address() {
        return new InetSocketAddress("192.0.2.1", 53);
    }

    @Override
    public void start() {}

    @Override
    public boolean mayLackSocket(InetSocketAddress to) {
        return false;
    }

    @Override
    public void followAddresses() {}

    @Override
    public boolean send(ByteBuf payload, InetSocketAddress from, InetSocketAddress to) {
        Error failure = sendFailure;
        if (failure != null) {
            throw failure;
        }
        return sent.add(payload.toString(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {}
}
