package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.tls.hello.ClientHello;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;

/**
 * The choice of a pool by the name that a client asks for, where TLS ends behind this node: the message is read, and passed on as it
 * came.
 *
 * <p>Limits: see {@link Greeting}. Errors: a client whose name no route has is told so by the alert unrecognized_name,
 * unless refusals are silent.
 */
final class PassthroughStep implements Step {

    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ServerNames names;
    private final long limitNanos;
    private final Greeting greeting = new Greeting();

    PassthroughStep(ServerNames names) {
        this(names, LIMIT_NANOS);
    }

    PassthroughStep(ServerNames names, long limitNanos) {
        this.names = names;
        this.limitNanos = limitNanos;
    }

    @Override
    public long limitNanos() {
        return limitNanos;
    }

    @Override
    public void begin(Entrance entrance) {
        entrance.setSilent(names.silentRefusals());
    }

    @Override
    public void onData(Entrance entrance, ByteBuf in) {
        ClientHello hello = greeting.takeOrNull(entrance, in);
        if (hello != null && names.choose(entrance, hello)) {
            greeting.passThrough(entrance, hello);
        }
    }

    @Override
    public int heldBytes() {
        return greeting.heldBytes();
    }

    @Override
    public void dispose() {
        greeting.dispose();
    }
}
