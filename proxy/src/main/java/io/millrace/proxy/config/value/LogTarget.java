package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Origin;
import java.nio.file.Path;

/** Where an access log goes. */
public sealed interface LogTarget {

    /** Where the file says so. */
    Origin origin();

    /** A file, which is made when it is not there. */
    record ToFile(FileRef file) implements LogTarget {
        @Override
        public Origin origin() {
            return file.origin();
        }

        /** The same for all ways to write the path. */
        public Path place() {
            return file.path().toAbsolutePath().normalize();
        }
    }

    /** The standard output of the process. */
    record ToStandardOutput(Origin origin) implements LogTarget {}

    /**
     * A server that takes messages of syslog.
     *
     * @param host a name or an IP address; a name is looked up whenever a connection is made
     */
    record ToSyslog(String host, int port, boolean tcp, Origin origin) implements LogTarget {}
}
