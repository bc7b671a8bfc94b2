package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One TCP or cleartext HTTP/1.1 check over {@link ProbeSockets}. It gives the same results as a {@link StreamAttempt}.
 *
 * <p>Threading: the event loop of its {@link Wire}.
 * <br>Limits: {@link StreamAttempt#MAX_BYTES} of the response.
 */
@NullMarked
final class PlainAttempt implements Attempt, ProbeOutcome, ProbeSockets.Handler {

    private final Probe probe;
    private final Target target;
    private final Listener listener;
    private ProbeSockets.@Nullable Connection connection;
    private @Nullable PlainResponseDecoder response;
    private @Nullable ProbeResult failureAtStart;
    private boolean ended;
    private int bytesRead;

    PlainAttempt(Probe probe, Target target, Listener listener) {
        this.probe = probe;
        this.target = target;
        this.listener = listener;
    }

    /** Whether a check needs nothing that only a channel offers. */
    static boolean supports(Probe probe, Target target) {
        boolean plainProbe = probe instanceof Probe.Tcp
                || (probe instanceof Probe.Http http
                        && http.trust() == null
                        && !http.http2()
                        && !http.fastCgi()
                        && http.path().startsWith("/")
                        && !http.method().equals("CONNECT"));
        return plainProbe
                && target.source() == null
                && target.egress() == null
                && target.proxyHeader() == ProxyHeader.NONE
                && !target.address().isUnresolved()
                && !UnixAddress.isUnix(target.address());
    }

    /** Begins to connect. An immediate failure is reported in a later task of the loop, or by {@link #expire}. */
    PlainAttempt start(ProbeSockets sockets, EventLoop loop) {
        try {
            connection = sockets.connect(target.address(), this);
        } catch (Throwable cause) {
            failureAtStart = SocketFailure.connecting(cause);
            loop.execute(this::expire);
        }
        return this;
    }

    @Override
    public void onConnected() {
        if (probe instanceof Probe.Http http && connection != null) {
            response = new PlainResponseDecoder(http, this);
            connection.exchange(new HttpQuestion(http).encode(target));
        } else {
            end(ProbeResult.passed(Layer.L4));
        }
    }

    @Override
    public void onConnectFailed(IOException cause) {
        end(SocketFailure.connecting(cause));
    }

    @Override
    public void onData(ByteBuffer bytes) {
        boolean binary =
                bytesRead == 0 && BinaryResponseGuard.isBinary(Byte.toUnsignedInt(bytes.get(bytes.position())));
        bytesRead += bytes.remaining();
        if (binary) {
            end(BinaryResponseGuard.FAILURE);
        } else if (bytesRead > StreamAttempt.MAX_BYTES) {
            fail(Reason.TOO_LONG, "more than " + StreamAttempt.MAX_BYTES + " bytes");
        } else if (response != null) {
            response.read(bytes);
        }
    }

    @Override
    public void onClosed() {
        if (response != null) {
            response.readEnd();
        }
        fail(Reason.CLOSED, "");
    }

    @Override
    public void onReset() {
        fail(Reason.RESET, "");
    }

    @Override
    public void onInternalError(Throwable cause) {
        end(SocketFailure.bug(cause));
    }

    @Override
    public void expire() {
        if (failureAtStart != null) {
            end(failureAtStart);
        } else {
            fail(Reason.TIMED_OUT, "");
        }
    }

    private void fail(Reason reason, String detail) {
        end(ProbeResult.failed(response == null ? Layer.L4 : Layer.L7, reason, detail));
    }

    @Override
    public void end(ProbeResult result) {
        if (!ended) {
            cancel();
            listener.onResult(result);
        }
    }

    @Override
    public boolean isConnecting() {
        return !ended && response == null;
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public void cancel() {
        if (ended) {
            return;
        }
        ended = true;
        if (connection != null) {
            connection.close();
        }
        if (response != null) {
            response.release();
        }
    }
}
