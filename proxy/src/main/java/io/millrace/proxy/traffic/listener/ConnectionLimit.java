package io.millrace.proxy.traffic.listener;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.config.ConnectionLimitConfig;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A listener's {@code connection-limit}. It runs after the PROXY header and before TLS. Immutable. */
@NullMarked
public final class ConnectionLimit implements Step {
    static final String REFUSAL = "its address is at the connection-limit";

    private final ConnectionLimitConfig config;
    private final Networks exempt;

    /** The owner of a counted connection. Each protocol passes it on to the next. */
    private record Slot(Listener listener, ConnectionOwner address, String group, SourceKey client)
            implements ConnectionOwner {
        @Override
        public String name() {
            return listener.name();
        }

        @Override
        public void onConnectionEnded(Worker worker, DownstreamConnection connection) {
            listener.admission().clients().add(group, client, -1);
            address.onConnectionEnded(worker, connection);
        }
    }

    public ConnectionLimit(ConnectionLimitConfig config) {
        this.config = config;
        this.exempt = new Networks(config.except(), List.of(), false);
    }

    /** Whether a new connection may stay. It then counts until it ends. */
    boolean admit(Listener listener, DownstreamConnection connection, Client client) {
        if (appliesTo(client)) {
            if (!listener.admission().clients().tryEnter(config, client.sourceKey(), NanoClock::now)) {
                return false;
            }
            connection.owner(new Slot(listener, connection.owner().address(), config.group(), client.sourceKey()));
        }
        return true;
    }

    /** Counts a connection from another process, even above the limit. */
    void adopt(Listener listener, DownstreamConnection connection, Client client) {
        if (appliesTo(client)) {
            listener.admission().clients().add(config.group(), client.sourceKey(), 1);
            connection.owner(new Slot(listener, connection.owner().address(), config.group(), client.sourceKey()));
        }
    }

    private boolean appliesTo(Client client) {
        return !UnixAddress.isUnix(client.address())
                && !exempt.contains(client.address().getAddress());
    }

    @Override
    public long limitNanos() {
        return Entrance.LAST_STEP_NANOS;
    }

    @Override
    public void begin(Entrance entrance) {
        if (admit(entrance.listener(), entrance, entrance.client())) {
            entrance.stepDone();
        } else {
            entrance.refuse(EntranceFailure.CONNECTION_LIMITED, REFUSAL);
        }
    }

    @Override
    public void onData(Entrance entrance, ByteBuf in) {
        throw new IllegalStateException("this step reads nothing");
    }
}
