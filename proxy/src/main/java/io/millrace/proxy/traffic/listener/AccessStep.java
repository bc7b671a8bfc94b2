package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.traffic.client.Networks;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;

/**
 * The rule who may connect, by the client's address as it is known by now.
 *
 * <p>Errors: who may not is closed before one byte of it is read. Why no answer: a rule about networks is the same whatever they speak, and
 * an answer in TLS would take the handshake that it saves.
 */
final class AccessStep implements Step {

    private final Networks clients;

    AccessStep(Networks clients) {
        this.clients = clients;
    }

    /** It takes none. */
    @Override
    public long limitNanos() {
        return TimeUnit.SECONDS.toNanos(1);
    }

    @Override
    public void begin(Entrance entrance) {
        if (clients.contains(entrance.client().address().getAddress())) {
            entrance.stepDone();
        } else {
            entrance.listener().countIfBanned(clients, entrance.client().address());
            entrance.refuse(Rejection.ADDRESS);
        }
    }

    @Override
    public void onData(Entrance entrance, ByteBuf in) {
        throw new IllegalStateException("over as soon as it has begun");
    }
}
