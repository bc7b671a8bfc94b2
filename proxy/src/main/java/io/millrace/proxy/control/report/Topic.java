package io.millrace.proxy.control.report;

import org.jspecify.annotations.NullMarked;

/** What connects a cause with its consequences: one problem explains a topic, and others follow from it. */
@NullMarked
public record Topic(Kind kind, String name) {

    public static final Topic DRILL = Kind.TARGET.of("drilled endpoints");
    public static final Topic ANY_ADDRESS_POOL = Kind.TARGET.of("any address pool");

    /** What has happened to the named thing. */
    public enum Kind {
        /** A link or an address pool is the target of a drill or an override. */
        TARGET,
        ADDRESS_POOL_LOST,
        LINK_TO_ZONE_LOST,
        ENDPOINT_LOST,
        ZONE_LOST,
        ZONE_WEAKENED,
        POOL_WEAKENED,
        POOL_LOST,
        /** Clients of a pool may go unserved, although it has endpoints left. Their outcomes decide. */
        CLIENTS_LOST,
        POOL_RECOVERED,
        NODE_DRAINED;

        public Topic of(String name) {
            return new Topic(this, name);
        }

        public Topic of(String pool, String zone) {
            return of(pool + "/" + zone);
        }
    }
}
