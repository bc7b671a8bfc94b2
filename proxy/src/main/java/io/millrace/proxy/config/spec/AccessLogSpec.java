package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.ForeignVariables;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.config.value.LogTarget;
import io.millrace.proxy.config.value.LogTargetType;
import io.millrace.proxy.config.value.SyslogFacility;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The keys of {@code access-log} of a listener. */
public final class AccessLogSpec {

    public static final Key<LogTarget> TO = Key.required(
            "to",
            new LogTargetType(),
            "Log destination: a file (relative to the configuration file), stdout, or a syslog server");
    public static final Key<SyslogFacility> FACILITY = Key.withDefault(
            "facility", Scalars.oneOf(SyslogFacility.class), "local0", "Facility of the messages (syslog only)");
    private static final Key<String> FORMAT = Key.withDefault(
            "format",
            Scalars.text(LogFormat.EXPECTED, LogFormat.MAX_LENGTH, LogFormat.FORM, LogFormat::checked),
            "json",
            "json, clf, haproxy, or a pattern such as '%{client} %{request} %{status}'");
    public static final Key<Integer> QUEUE = Key.withDefault(
            "queue",
            Scalars.size("64KiB", "256MiB"),
            "1MiB",
            "Buffer for unwritten lines, per worker. When it is full, lines are dropped and counted");
    public static final Key<Integer> MAX_SIZE = Key.withDefault(
            "max-size",
            Portions.offOrSize("64KiB", "1GiB"),
            "off",
            "Rotate the file at this size, to .1, .2 and so on (files only)");
    public static final Key<Integer> KEEP =
            Key.withDefault("keep", Scalars.whole(1, 100), "5", "Number of rotated files to keep");

    static final Section SECTION = new Section(List.of(TO, FACILITY, FORMAT, QUEUE, MAX_SIZE, KEEP));

    private AccessLogSpec() {}

    /** Null for no log. */
    public static AccessLogConfig buildOrNull(Values log, Protocol protocol) {
        return log == null
                ? null
                : new AccessLogConfig(
                        log.of(TO).with(log.of(FACILITY)),
                        LogFormat.of(log.of(FORMAT), protocol),
                        log.of(QUEUE),
                        log.of(MAX_SIZE),
                        log.of(KEEP));
    }

    /** Listeners may share a file or a server, and then agree on how it is written to. */
    static void check(List<Located<Values>> listeners, Reading reading) {
        Map<Object, Located<Values>> first = new HashMap<>();
        for (Located<Values> log : CrossChecks.said(listeners, ListenerSpec.ACCESS_LOG)) {
            if (log.value().says(FORMAT) && log.value().of(FORMAT) != null) {
                ForeignVariables.warn(
                        log.value().of(FORMAT), log.value().located(FORMAT).spot(), reading);
            }
            LogTarget to = log.value().of(TO);
            if (log.value().says(FACILITY)
                    && (to instanceof LogTarget.ToFile || to instanceof LogTarget.ToStandardOutput)) {
                reading.warn(
                        log.value().located(FACILITY).spot(), "has no effect, because the log does not go to syslog");
            }
            Located<Values> before = to == null
                    ? null
                    : first.putIfAbsent(key(to.with(log.value().of(FACILITY))), log);
            if (before != null && !sameHandling(log.value(), before.value())) {
                reading.refuse(
                        log.spot(),
                        "queue, max-size or keep differ from those of the same log on " + reading.lineOf(before.spot())
                                + " (expected: the same)");
            }
        }
    }

    private static Object key(LogTarget to) {
        return to instanceof LogTarget.ToFile file ? file.place() : to;
    }

    private static boolean sameHandling(Values log, Values other) {
        return List.of(QUEUE, MAX_SIZE, KEEP).stream().allMatch(key -> {
            Integer value = log.of(key);
            return value == null || value.equals(other.of(key));
        });
    }
}
