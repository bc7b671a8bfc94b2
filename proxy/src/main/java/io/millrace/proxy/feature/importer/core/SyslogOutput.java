package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.value.LogTargetType;
import io.millrace.proxy.config.value.SyslogFacility;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of an access log that goes to syslog. */
@NullMarked
public final class SyslogOutput {

    private SyslogOutput() {}

    /**
     * Returns {@code to} and {@code facility}, or null if Millrace has no such destination or facility.
     *
     * @param transport unix, udp or tcp
     * @param place a socket's path, or a host with an optional port
     */
    public static @Nullable Mapping keys(String transport, String place, String facility) {
        boolean hasPort = transport.equals("unix") || place.matches(".*:[0-9]+");
        String to = "syslog+" + transport + "://" + place + (hasPort ? "" : ":514");
        boolean known = Arrays.stream(SyslogFacility.values())
                .anyMatch(each -> each.word().equals(facility));
        return known && LogTargetType.isSyslog(to) ? Mapping.of("to", to).put("facility", facility) : null;
    }

    /** What differs for the daemon that gets the log. */
    public static String difference(String transport) {
        return "only the access log is sent, with the tag millrace and the severity info"
                + switch (transport) {
                    case "unix" -> "";
                    case "tcp" -> ", in RFC 5424 form with octet counting";
                    default -> ", in RFC 5424 form";
                }
                + "; adapt syslog rules that select by program name";
    }
}
