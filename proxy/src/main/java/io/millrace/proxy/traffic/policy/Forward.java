package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import org.jspecify.annotations.NullMarked;

/** Sends every request to one pool. */
@NullMarked
public record Forward(Pool pool) implements ProxyAction {

    @Override
    public Pool pool(Request request) {
        return pool;
    }
}
