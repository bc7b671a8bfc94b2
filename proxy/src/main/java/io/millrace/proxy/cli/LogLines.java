package io.millrace.proxy.cli;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.traffic.log.JsonLine;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.TimeZone;
import java.util.concurrent.TimeUnit;

/**
 * Log events as lines: time, level, the last part of the logger's name, message; or as {@link JsonLine}s.
 *
 * <p>Control characters are escaped, so that what a client sends cannot look like a line of its own. A stack trace
 * follows only when an event carries one, which it does for bugs alone.
 *
 * <p>Threading: the log's own thread.
 */
final class LogLines extends AppenderBase<ILoggingEvent> {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT);

    private static final OutputStream STANDARD_ERROR = new FileOutputStream(FileDescriptor.err);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final PrintStream out;
    private final BoundedLog log;

    /** The buffer of {@code out} then still holds the failed line, and a flush would repeat it. */
    private boolean outFailed;

    LogLines(PrintStream out, BoundedLog log) {
        this.out = out;
        this.log = log;
    }

    @Override
    protected void append(ILoggingEvent event) {
        log.taken();
        StringBuilder lines = new StringBuilder();
        long dropped = log.takeDropped();
        if (dropped > 0) {
            String message =
                    dropped + " lines were dropped before this one, since they could not be written fast enough";
            appendLine(lines, event, "WARN", "log", message, null);
        }
        String stack =
                event.getThrowableProxy() == null ? null : ThrowableProxyUtil.asString(event.getThrowableProxy());
        appendLine(
                lines,
                event,
                event.getLevel().toString(),
                shortName(event.getLoggerName()),
                String.valueOf(event.getFormattedMessage()),
                stack);
        if (!outFailed) {
            out.print(lines);
            // checkError also flushes.
            outFailed = out.checkError();
        }
        if (outFailed) {
            writeDirectly(lines.toString().getBytes(StandardCharsets.UTF_8));
        }
    }

    /**
     * Writes to standard error, and retries until that works or the log stops. Why: a PrintStream that has failed
     * once reports neither the cause nor the recovery.
     */
    private void writeDirectly(byte[] lines) {
        do {
            try {
                STANDARD_ERROR.write(lines);
                return;
            } catch (IOException e) {
                ProcessLog.FAULTS.onError(String.valueOf(e.getMessage()), NanoClock.now());
            }
        } while (!log.stopsWithin(RETRY_NANOS));
    }

    private static void appendLine(
            StringBuilder lines, ILoggingEvent event, String level, String logger, String message, String stackOrNull) {
        if (ProcessLog.isJson()) {
            lines.append(new JsonLine(event.getInstant(), level, logger, event.getThreadName(), message, stackOrNull)
                    .encode());
            return;
        }
        appendHead(lines, event.getTimeStamp(), level, logger);
        appendPrintable(lines, message);
        lines.append('\n').append(stackOrNull == null ? "" : stackOrNull);
    }

    private static void appendHead(StringBuilder line, long millis, String level, String logger) {
        TIME.formatTo(Instant.ofEpochMilli(millis).atOffset(localOffset(millis)), line);
        line.append(' ')
                .append(level)
                .append(level.length() < 5 ? "  " : " ")
                .append(logger)
                .append(' ');
    }

    /** Why: not a {@code ZoneId}, whose rules are first looked for in every jar of the class path. */
    private static ZoneOffset localOffset(long millis) {
        return ZoneOffset.ofTotalSeconds(TimeZone.getDefault().getOffset(millis) / 1000);
    }

    private static String shortName(String logger) {
        return logger.substring(logger.lastIndexOf('.') + 1);
    }

    private static void appendPrintable(StringBuilder line, String message) {
        for (int i = 0; i < message.length(); i++) {
            char c = message.charAt(i);
            if (Character.isISOControl(c)) {
                line.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
            } else {
                line.append(c);
            }
        }
    }
}
