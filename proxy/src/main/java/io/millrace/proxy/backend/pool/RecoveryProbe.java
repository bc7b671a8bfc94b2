package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.PassOver;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Connecting;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.Prelude;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Makes the trial connects to an endpoint that has lost its traffic by failed connects, in a pool with
 * {@code close-on: failback}. No client may make them. Without them the backoff would expire, and a failback to the
 * dead endpoint would close the standby's connections after every hold-down.
 *
 * <p>Threading: its worker. Limits: one for each endpoint, with one connect at a time.
 */
@NullMarked
final class RecoveryProbe extends Deadline implements Connecting.Listener {

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final int BUFFER_BYTES = 16 * 1024;

    private final Worker worker;
    private final LivePool live;
    private final Endpoint endpoint;
    private final int listenerPort;
    private boolean connecting;

    private RecoveryProbe(Worker worker, LivePool live, Endpoint endpoint, int listenerPort) {
        this.listenerPort = listenerPort;
        this.worker = worker;
        this.live = live;
        this.endpoint = endpoint;
    }

    static void beginIfNeeded(Worker worker, Pool pool, Endpoint endpoint, int listenerPort) {
        if (isNeeded(pool, endpoint) && endpoint.outage().tryBeginProbing()) {
            worker.setDeadline(new RecoveryProbe(worker, pool.live(), endpoint, listenerPort), PAUSE_NANOS);
        }
    }

    /** The return of a DOWN endpoint is up to its health check. */
    private static boolean isNeeded(Pool pool, Endpoint endpoint) {
        return pool.config().connections().closeOnFailback()
                && endpoint.passOver().failedAgain()
                && !endpoint.outage().down()
                && !endpoint.retired();
    }

    @Override
    protected void onDeadline() {
        Pool pool = live.active().get();
        if (!isNeeded(pool, endpoint)) {
            endpoint.outage().endProbing();
            return;
        }
        worker.setDeadline(this, PAUSE_NANOS);
        if (endpoint.outage().held()) {
            // An expired backoff lasts while somebody holds its trial.
            endpoint.passOver().tryPass(worker.nowNanos(), PassOver.FIRST_MOMENT_NANOS);
            connect(pool);
        }
    }

    private void connect(Pool pool) {
        if (!connecting) {
            connecting = true;
            new Connecting(worker, endpoint, this)
                    .forPort(listenerPort)
                    .start(BUFFER_BYTES, pool.timeouts().connect().toNanos(), Prelude.ofBytes(null, null, null));
        }
    }

    @Override
    public void onConnected(Endpoint reached, TcpSocket socket) {
        connecting = false;
        socket.close();
        reached.reached();
    }

    @Override
    public void onConnectFailed(Endpoint failed, ConnectFailure failure) {
        connecting = false;
    }
}
