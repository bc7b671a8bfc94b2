/**
 * The backend side: endpoints with their runtime state, connecting to them, the idle connections kept for the next exchange,
 * and those that exchanges share.
 *
 * <p>Entry types: {@link io.millrace.proxy.backend.upstream.Endpoint} and {@link io.millrace.proxy.backend.upstream.Connecting}. Which
 * endpoint is taken is decided in {@code pool}; what is said over the connection is not known here.
 */
package io.millrace.proxy.backend.upstream;
