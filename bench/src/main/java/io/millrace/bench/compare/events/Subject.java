package io.millrace.bench.compare.events;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** A proxy and the way to operate it. An operation takes the serving process, and returns the one that serves afterwards. */
@NullMarked
interface Subject {
    String version();

    /** Writes a configuration to the file {@code name}. Revisions differ in one route. */
    Path configure(String name, int revision);

    /** Returns when the proxy listens. */
    ProcessHandle start(Path configuration) throws IOException;

    /** Returns when the proxy has finished any warm-up of its own. */
    default void awaitStandby() {}

    /** Returns when the new configuration serves all clients. */
    ProcessHandle reload(ProcessHandle serving, Path configuration) throws IOException;

    /** Returns when the old process has ended. */
    ProcessHandle upgrade(ProcessHandle serving, Path configuration) throws IOException;

    /** The safepoint log of a JVM so far; empty for other programs. */
    default String pauseLog(ProcessHandle serving) {
        return "";
    }
}
