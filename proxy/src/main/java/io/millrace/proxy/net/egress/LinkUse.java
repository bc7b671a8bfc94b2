package io.millrace.proxy.net.egress;

import org.jspecify.annotations.NullMarked;

/** How the data path uses a link for one endpoint. */
@NullMarked
public enum LinkUse {
    /** Shares new connections with the other active links, by bandwidth. */
    ACTIVE,
    /** Tried only when the active links fail to connect. Its keep-alive connections are retired gracefully. */
    STANDBY,
    /** The same, but tried after those on standby. */
    DEGRADED,
    /** Gets no new connections. Its keep-alive connections are retired gracefully. */
    DRAINED,
    /** Gets no new connections. Its pooled connections are dropped, and idempotent requests on them are retried. */
    DOWN;

    boolean usable() {
        return this == ACTIVE || this == STANDBY || this == DEGRADED;
    }
}
