package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import org.jspecify.annotations.NullMarked;

/** A policy that may serve a request in place of its pool, as the cache does. It runs on the event loop and must not block. */
@NullMarked
public interface Interceptor {

    /** Returns false to have the request forwarded as usual, and true after it has begun an {@code Interception}. */
    boolean intercept(Request request, Pool pool);
}
