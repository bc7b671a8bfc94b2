package io.millrace.proxy.lab.site;

/** What happens to the targets of an {@link Event}. */
enum Kind {
    /** The servers close their connections and refuse new ones. */
    DEAD,
    /** The servers respond after five seconds. Backends still pass their health checks. */
    SLOW,
    /** The backends respond with 503, also to health checks. */
    FAILING,
    /** The servers take requests and never respond, also to health checks. */
    SILENT,
    /** The backend leaves the registry, but keeps serving. */
    DEREGISTERED,
    /** A drill fails the primary zone. */
    DRILL,
    /** The operator orders a new certificate. */
    RENEWAL,
    /** The disk with the node's state directory and access log is full. */
    FULL_DISK,
    GOOD_RELOAD,
    INVALID_RELOAD,
    /** A reload that empties the cache. Like the wrong reloads below, it ends with a rollback. */
    NEW_HEADERS,
    WRONG_PORT,
    WRONG_KEYS,
    WRONG_AUDIENCE,
    /** The wrong port, with a guard that may revert it. */
    GUARDED_WRONG_PORT,
    /** A mistyped address or host name of the standby. */
    WRONG_STANDBY,
    /** New names for the pools, and a rollback. */
    UNDONE_RENAME,
    /** New names for the pools, on one node after the other. */
    RENAME,
    UPGRADE,
    /** SIGTERM. In the history, it lasts until the process has ended. */
    RESTART,
    KILL,
    /** A start without stored addresses of host names: the first one, or after a kill that has lost them. */
    COLD_START,
    /** Only in the history: {@code ctl failback} for a pool. */
    FAILBACK,
    /** Only in the history: from the signal of a restart or kill until the node is ready. */
    DOWN,
    /** Only in the history: an upgrade that the node refuses, so that no process drains. */
    REFUSED_UPGRADE
}
