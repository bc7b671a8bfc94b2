package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.SyslogOutput;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns the {@code access_log} directives of a socket's servers into the one log of its listener. */
@NullMarked
final class AccessLogs {

    private static final String SYSLOG = "syslog:";

    /** nginx's own names for the facilities 5, 9 and 15. */
    private static final Map<String, String> FACILITIES = Map.of("intern", "syslog", "clock", "cron", "cron", "cron2");

    private AccessLogs() {}

    /** Takes the first syslog target, or else standard output: Millrace's user cannot write to nginx's log directory. */
    static void write(Translation out, ListenSocket socket, Mapping listener, String format) {
        List<Directive> logs = socket.servers().stream()
                .flatMap(server -> Stream.concat(server.all("access_log").stream(), server.descendants()))
                .filter(log -> log.name().equals("access_log") && !log.arg(0).equals("off"))
                .toList();
        Mapping chosen = logs.stream()
                .map(AccessLogs::syslog)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        for (Directive log : logs) {
            listener.child("access-log")
                    .putAll(chosen == null ? Mapping.of("to", "stdout") : chosen)
                    .put("format", format);
            out.alwaysDiffers(log);
            if (chosen != null) {
                out.differs(
                        log,
                        chosen.equals(syslog(log))
                                ? SyslogOutput.difference(transport(log))
                                : "left out, because a listener has one access log, which goes to syslog");
            }
        }
    }

    private static @Nullable Mapping syslog(Directive log) {
        if (!log.arg(0).startsWith(SYSLOG)) {
            return null;
        }
        String place = parameter(log, "server=", "").replaceFirst("^unix:", "");
        String facility = parameter(log, "facility=", "local7");
        return SyslogOutput.keys(transport(log), place, FACILITIES.getOrDefault(facility, facility));
    }

    private static String transport(Directive log) {
        return parameter(log, "server=", "").startsWith("unix:") ? "unix" : "udp";
    }

    private static String parameter(Directive log, String prefix, String otherwise) {
        return Arrays.stream(log.arg(0).substring(SYSLOG.length()).split(","))
                .filter(each -> each.startsWith(prefix))
                .map(each -> each.substring(prefix.length()))
                .findFirst()
                .orElse(otherwise);
    }
}
