package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.traffic.client.Client;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Sends every request or connection to one pool. */
@NullMarked
public record Forward(PoolRef pool) implements ProxyAction, ConnectionAction.Chooser {

    @Override
    public Pool pool(Request request) {
        return pool.get();
    }

    @Override
    public Pool pool(Client client) {
        return pool.get();
    }

    @Override
    public Pool poolOfFlow(int hash) {
        return pool.get();
    }

    @Override
    public List<PoolRef> pools() {
        return List.of(pool);
    }
}
