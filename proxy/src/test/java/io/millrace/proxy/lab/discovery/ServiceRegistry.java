package io.millrace.proxy.lab.discovery;

import io.millrace.proxy.lab.ChildProcess;
import java.io.IOException;

/** A real server that announces the instances of the service {@code shop}. */
interface ServiceRegistry {
    enum State {
        READY,
        NOT_READY,
        TERMINATING,
        REMOVED
    }

    void announce(ServiceInstance instance, State state) throws IOException, InterruptedException;

    /** The process that nodes talk to. */
    ChildProcess process();

    /** Starts that process with the data that it had, and waits until it serves. */
    void start() throws IOException, InterruptedException;
}
