package io.millrace.bench.compare;

import java.util.Set;

/** A proxy that takes part: what it is called and how it is started. */
interface Contender {

    /** Where a contender stands: ours is compared with the best peer; Java peers are shown beside them. */
    enum Side {
        OURS,
        PEER,
        JAVA_PEER
    }

    /** The name in tables: lower case, digits and hyphens. */
    String name();

    Side side();

    /** The doors that it has, of which {@link Door#plain} ones stand in for their bulk ones. */
    Set<Door> doors();

    /** What is running, for the record: program and version. */
    String version();

    /** What has to be done once before its first start, so that it is not measured. */
    default void prepare() {}

    /**
     * Starts its process; it need not listen yet.
     *
     * @param backendPort where it passes everything on to
     * @param jvmOptions further flags for those that run on a JVM, others ignore them
     */
    Server start(Lab lab, int backendPort, String jvmOptions);

    /** Starts a process with the configuration of the production workload; only for those that have {@link Door#PRODUCTION}. */
    default Server startProduction(Lab lab) {
        throw new CannotCompare(name() + " has no configuration for the production workload");
    }

    /** Starts a process with the configuration of the content workloads; only for those that have one of their doors. */
    default Server startContent(Lab lab) {
        throw new CannotCompare(name() + " has no configuration for the content workloads");
    }

    /** Starts a process for the production workload with HTTP/3 on; only for those that have {@link Door#HTTP3}. */
    default Server startHttp3(Lab lab) {
        throw new CannotCompare(name() + " has no configuration for HTTP/3");
    }

    /** True when it can take traffic for that door. */
    default boolean has(Door door) {
        return doors().contains(door.plain());
    }

    /** True when it runs on a JVM, which wants a longer warm-up and another way of counting memory. */
    default boolean runsOnJvm() {
        return side() != Side.PEER;
    }
}
