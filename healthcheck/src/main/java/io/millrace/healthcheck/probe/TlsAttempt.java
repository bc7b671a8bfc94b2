package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.probe.TlsFallback.Choice;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A probe with a pool's TLS, which connects again where {@link TlsFallback} has traffic do so. Both connections
 * share one timeout.
 *
 * <p>Threading: the event loop of the prober.
 */
@NullMarked
final class TlsAttempt implements Attempt, Attempt.Listener, TlsQuestion.Observer {

    /** What starts the probe on a new connection. */
    interface Connector {
        Attempt connect(boolean jdk, TlsQuestion.Observer observer, Listener listener);
    }

    private final TlsFallback fallback;
    private final InetSocketAddress server;
    private final Connector connector;
    private final Listener listener;
    private Choice choice;
    private @Nullable Choice retry;
    private @Nullable Attempt current;

    TlsAttempt(TlsFallback fallback, InetSocketAddress server, Connector connector, Listener listener) {
        this.fallback = fallback;
        this.server = server;
        this.connector = connector;
        this.listener = listener;
        this.choice = fallback.first(server);
    }

    TlsAttempt start() {
        current = connector.connect(choice != Choice.USUAL, this, this);
        return this;
    }

    @Override
    public void onHandshake(SSLSession session) throws SSLException {
        fallback.onSuccess(choice, server, session);
    }

    @Override
    public void onHandshakeFailed(Throwable cause) {
        retry = fallback.onFailure(choice, server, cause);
    }

    @Override
    public void onConnected() {
        listener.onConnected();
    }

    @Override
    public void onResult(ProbeResult result) {
        if (retry != null) {
            choice = retry;
            retry = null;
            start();
        } else {
            listener.onResult(result);
        }
    }

    @Override
    public boolean isConnecting() {
        return current != null && current.isConnecting();
    }

    @Override
    public void expire() {
        retry = null;
        if (current != null) {
            current.expire();
        }
    }

    @Override
    public void cancel() {
        if (current != null) {
            current.cancel();
        }
    }
}
