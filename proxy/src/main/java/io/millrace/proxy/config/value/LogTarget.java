package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Origin;
import java.nio.file.Path;

/** Where an access log goes. */
public sealed interface LogTarget {

    /** Where the file says so. */
    Origin origin();

    /** This target with another syslog facility. One that has none returns itself. */
    default LogTarget with(SyslogFacility facility) {
        return this;
    }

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
    record ToSyslog(String host, int port, boolean tcp, SyslogFacility facility, Origin origin) implements LogTarget {
        @Override
        public LogTarget with(SyslogFacility other) {
            return new ToSyslog(host, port, tcp, other, origin);
        }
    }

    /** The syslog daemon of this machine, at the absolute path of a Unix socket. */
    record ToLocalSyslog(String path, SyslogFacility facility, Origin origin) implements LogTarget {
        @Override
        public LogTarget with(SyslogFacility other) {
            return new ToLocalSyslog(path, other, origin);
        }
    }
}
