package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.hello.Alert;
import io.millrace.proxy.net.tls.hello.ClientHello;
import io.millrace.proxy.net.tls.hello.ClientHelloReader;
import io.millrace.proxy.net.tls.hello.HelloOutcome;
import io.millrace.proxy.net.tls.hello.HelloRefusal;
import io.millrace.proxy.traffic.http.downstream.LastWords;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * The first message of a client that speaks TLS, as it comes in on an entrance.
 *
 * <p>What is none is refused: with an alert, or with an answer that a person can read where it is HTTP.
 *
 * <p>Threading: the connection's worker. Limits: see {@link ClientHelloReader}; and {@value #MAX_LARGE} of a listener that are larger than
 * usual, apart from the handshakes in progress, so that who never finishes such a one takes no usual client's place.
 */
final class Greeting {

    private static final String SPEAKS_TLS = "this port requires TLS: use https:// instead of http://";

    /** More than any hello takes that a client sends in records of the usual sizes; with a post-quantum key it is below 3 KiB. */
    private static final int SMALL_BYTES = 4 * 1024;

    /** How many larger ones of a listener may be in progress: 32 MiB are held of them at most. */
    static final int MAX_LARGE = 1000;

    private final ClientHelloReader reader = new ClientHelloReader();
    private TlsCounters counted;

    /** The message when it is complete; null while more is needed, and when the connection was refused. */
    ClientHello takeOrNull(Entrance entrance, ByteBuf in) {
        HelloOutcome outcome = reader.readOrNull(in);
        if (outcome instanceof HelloRefusal refusal) {
            refuse(entrance, refusal);
        } else if (outcome == null && counted == null && reader.heldBytes() > SMALL_BYTES) {
            countLarge(entrance);
        }
        return outcome instanceof ClientHello hello ? hello : null;
    }

    private void countLarge(Entrance entrance) {
        TlsCounters counters = entrance.listener().tlsCounters();
        if (counters.tryHoldLarge(MAX_LARGE)) {
            counted = counters;
        } else {
            entrance.refuse(
                    EntranceFailure.TOO_MANY_HANDSHAKES, MAX_LARGE + " large first messages are in progress already");
        }
    }

    /** Nobody needs the message any more. To be called once. */
    void dispose() {
        if (counted != null) {
            counted.largeEnded();
        }
    }

    int heldBytes() {
        return reader.heldBytes();
    }

    /** The message as it came, for whoever reads it after us. */
    ByteBuf taken() {
        return reader.taken();
    }

    /** Ends the step, and gives the message to the relay. */
    void passThrough(Entrance entrance, ClientHello hello) {
        TcpSocket source = entrance.socket();
        entrance.client(entrance.client().resuming(hello.sessionId()));
        entrance.stepDone();
        entrance.passOnTo(source, taken());
    }

    private static void refuse(Entrance entrance, HelloRefusal refusal) {
        if (refusal == HelloRefusal.PLAIN_HTTP) {
            byte[] answer = LastWords.badRequest(SPEAKS_TLS).getBytes(StandardCharsets.US_ASCII);
            entrance.refuse(EntranceFailure.PLAIN_HTTP, refusal.reason(), answer);
        } else {
            refuse(entrance, EntranceFailure.BAD_HELLO, refusal.reason(), refusal.alert());
        }
    }

    static void refuse(Entrance entrance, EntranceFailure failure, String reason, Alert alert) {
        entrance.refuse(failure, reason, alert.record());
    }
}
