package io.millrace.proxy.backend.pool;

import io.millrace.proxy.config.TableConfig.On;
import io.millrace.sessionsync.key.KeyKind;
import org.jspecify.annotations.NullMarked;

/**
 * The entry of a session table that an open connection keeps in use.
 *
 * @param on what the pool recognised the client by
 * @param endpoint as sessions name it
 */
@NullMarked
public record StickySession(On on, KeyKind kind, long key, long endpoint) {}
