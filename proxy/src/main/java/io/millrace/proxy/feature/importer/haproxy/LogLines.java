package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.SyslogOutput;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns the {@code log} lines of a frontend into its access log. */
@NullMarked
final class LogLines {

    /** Requests are logged at the level info. */
    private static final String ABOVE_INFO = "emerg|alert|crit|err|warning|notice";

    private LogLines() {}

    static @Nullable Mapping accessLog(ProxySection frontend, HaproxyModel model) {
        // The log has HAProxy's format for the listener's protocol.
        frontend.matching("option (https?|tcp)log").forEach(Directive::readName);
        List<Directive> targets = frontend.all("log").stream()
                .flatMap(own -> own.arg(0).equals("global") ? model.global().all("log").stream() : Stream.of(own))
                .distinct()
                .toList();
        targets.forEach(Directive::readAll);
        List<Directive> lines = targets.stream()
                .filter(target -> !target.arg(facilityIndex(target) + 1).matches(ABOVE_INFO))
                .toList();
        if (lines.isEmpty()) {
            return null;
        }
        lines.stream()
                .skip(1)
                .forEach(other -> model.out().differs(other, "left out, because a listener has one access log"));
        return destination(lines.getFirst(), model).put("format", "haproxy");
    }

    /** The facility follows the target and its options, and the level follows the facility. */
    private static int facilityIndex(Directive line) {
        int at = 1;
        while (line.arg(at).matches("len|format|sample|profile")) {
            at += 2;
        }
        return at;
    }

    private static Mapping destination(Directive line, HaproxyModel model) {
        if (line.args().contains("sample")) {
            model.out().differs(line, "every request is logged, not a sample");
        }
        String target = line.arg(0);
        String place = target.replaceFirst("^((stream|dgram)\\+)?((udp|tcp)[46]?|ipv[46]|unix|uxdg|uxst)@", "");
        String transport = place.startsWith("/") ? "unix" : target.matches("(tcp[46]?@|stream\\+).*") ? "tcp" : "udp";
        String facility = line.arg(facilityIndex(line)).replace("auth2", "authpriv");
        Mapping syslog = target.matches("stdout|stderr")
                ? null
                : SyslogOutput.keys(
                        transport, transport.equals("unix") ? socket(place, model) : address(place), facility);
        if (syslog != null) {
            model.out().differs(line, SyslogOutput.difference(transport));
            return syslog;
        }
        if (!target.matches("stdout|fd@1")) {
            model.out().differs(line, "the access log goes to standard output");
        }
        return Mapping.of("to", "stdout");
    }

    /** HAProxy opens the path inside its chroot, where /dev/log only stands in for the machine's. */
    private static String socket(String path, HaproxyModel model) {
        String root = model.global().value("chroot").replaceFirst("/+$", "");
        return path.equals("/dev/log") || !root.startsWith("/") || path.startsWith(root + "/") ? path : root + path;
    }

    /** Without brackets, the last colon of an IPv6 address starts the port, which may be empty. */
    private static String address(String address) {
        return address.replaceFirst("^([^\\[]*:.*):([0-9]*)$", "[$1]:$2").replaceFirst(":$", "");
    }
}
