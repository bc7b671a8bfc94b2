package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.HandshakeListener;
import io.millrace.proxy.net.tls.HandshakeProblem;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.net.tls.TlsSocket;
import io.millrace.proxy.net.tls.hello.Alert;
import io.millrace.proxy.net.tls.hello.ClientHello;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.buffer.ByteBuf;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * The TLS handshake of a connection whose TLS ends here, from the client's first byte on.
 *
 * <p>Time: one limit for all of it. Limits: the listener's number of handshakes in progress, from the client's whole first message on,
 * see {@link HandshakeQueue}.
 */
final class TlsStep implements Step, HandshakeListener, HandshakeQueue.Waiting {

    /*
     *   HELLO: the entrance reads the first message, by which certificate and pool are chosen
     *     │
     *   QUEUED: in the HandshakeScheduler; the entrance reads on, to see whether the client leaves
     *     │ the message goes on to a TLS socket, put over the entrance's
     *   HANDSHAKE: the TLS socket reads, and each further message waits in the HandshakeScheduler too
     *     │ onHandshake
     *   done: the protocol reads from the TLS socket
     */

    /** Reading pauses once a queued client has sent this much behind its ClientHello. */
    private static final int MAX_EARLY_BYTES = 4096;

    private final ServerTls tls;
    private final ServerNames namesOrNull;
    private final Greeting greeting = new Greeting();
    private Entrance entrance;
    private String serverName;
    private SSLEngine engine;
    private Trust trustOrNull;
    private boolean challenge;
    private boolean queued;
    private ByteBuf earlyOrNull;
    private HandshakeQueue inProgress;

    /** @param namesOrNull null where all clients go the same way */
    TlsStep(ServerTls tls, ServerNames namesOrNull) {
        this.tls = tls;
        this.namesOrNull = namesOrNull;
    }

    @Override
    public long limitNanos() {
        return tls.handshakeTimeoutNanos();
    }

    @Override
    public void begin(Entrance owner) {
        entrance = owner;
        inProgress = owner.listener().handshakes(owner.worker());
    }

    /** A place among the handshakes in progress is for who has said hello: connections that say nothing must not take them all. */
    private boolean takePlace() {
        boolean taken =
                inProgress.tryEnter(this, tls.maxHandshakes(), entrance.worker().coarseNanos());
        if (!taken) {
            int others = entrance.listener().tlsCounters().inProgress();
            entrance.refuse(EntranceFailure.TOO_MANY_HANDSHAKES, others + " handshakes are in progress already");
        }
        return taken;
    }

    @Override
    public void giveWay() {
        entrance.refuse(
                EntranceFailure.TOO_MANY_HANDSHAKES, "it was silent in its handshake, and others wait for its place");
    }

    @Override
    public void onData(Entrance owner, ByteBuf in) {
        if (queued) {
            keepEarly(in);
            return;
        }
        ClientHello hello = greeting.takeOrNull(entrance, in);
        if (hello == null) {
            return;
        }
        challenge = tls.answersChallenge(hello);
        // On an https listener, only the names that are passed through have routes.
        boolean https = entrance.listener().protocol() == Protocol.HTTPS;
        // A guard may have ended passthrough since the client connected.
        ServerNames names = https ? entrance.listener().passthroughOrNull() : namesOrNull;
        boolean routed = !challenge
                && names != null
                && (!https
                        || names.routeOrNull(
                                        hello.serverNameOrNull(),
                                        entrance.client().address().getAddress())
                                != null);
        if (routed && !names.choose(entrance, hello)) {
            return;
        }
        if (routed && https) {
            greeting.passThrough(entrance, hello);
        } else {
            queued = true;
            entrance.schedule(() -> shakeHands(hello));
        }
    }

    /** A TLS 1.3 client may send ChangeCipherSpec and early data without waiting for the server. */
    private void keepEarly(ByteBuf in) {
        if (earlyOrNull == null) {
            earlyOrNull = entrance.worker().allocator().directBuffer(in.readableBytes());
        }
        earlyOrNull.writeBytes(in);
        entrance.socket().reading(earlyOrNull.readableBytes() < MAX_EARLY_BYTES);
    }

    private void shakeHands(ClientHello hello) {
        if (!takePlace()) {
            return;
        }
        entrance.socket().reading(true);
        if (!challenge && !tls.speaksOneOf(hello.protocols())) {
            String reason = "none of the protocols that it offers is spoken here";
            Greeting.refuse(entrance, EntranceFailure.HANDSHAKE_FAILED, reason, Alert.NO_APPLICATION_PROTOCOL);
            return;
        }
        serverName = hello.serverNameOrNull();
        trustOrNull = tls.clientTrustOrNull();
        engine = challenge
                ? tls.challengeEngineOrNull(entrance.worker().allocator(), hello)
                : tls.newEngineOrNull(entrance.worker().allocator(), serverName, hello.ecdsa());
        if (engine == null) {
            String reason = serverName == null ? "no SNI name" : "no certificate for the name " + serverName;
            Greeting.refuse(entrance, EntranceFailure.UNKNOWN_NAME, reason, Alert.UNRECOGNIZED_NAME);
            return;
        }
        TcpSocket lower = entrance.socket();
        entrance.socket(new TlsSocket(entrance.worker(), lower, engine, this));
        entrance.passOnTo(lower, greeting.taken());
        if (earlyOrNull != null) {
            entrance.passOnTo(lower, earlyOrNull);
        }
    }

    @Override
    public void onInput(Runnable proceed) {
        entrance.schedule(proceed);
    }

    @Override
    public void onHandshake(TlsSocket socket) {
        if (challenge) {
            entrance.finish();
            return;
        }
        try {
            TlsFacts facts = TlsFacts.of(
                    tls, trustOrNull, engine, serverName, WallClock.source().instant());
            entrance.client(entrance.client().secured(facts));
        } catch (SSLException e) {
            entrance.refuse(EntranceFailure.HANDSHAKE_FAILED, HandshakeProblem.ofClient(e));
            return;
        }
        entrance.listener().tlsCounters().done().increment();
        entrance.stepDone();
    }

    @Override
    public void onHandshakeFailed(Throwable cause) {
        if (Sockets.isFault(cause) || !(cause instanceof SSLException)) {
            entrance.onFailed(cause);
        } else {
            entrance.refuse(EntranceFailure.HANDSHAKE_FAILED, HandshakeProblem.ofClient(cause), Entrance.NO_WORDS);
        }
    }

    @Override
    public int heldBytes() {
        return greeting.heldBytes() + (earlyOrNull == null ? 0 : earlyOrNull.capacity());
    }

    @Override
    public void dispose() {
        greeting.dispose();
        if (earlyOrNull != null) {
            earlyOrNull.release();
            earlyOrNull = null;
        }
        inProgress.leave(this);
    }
}
