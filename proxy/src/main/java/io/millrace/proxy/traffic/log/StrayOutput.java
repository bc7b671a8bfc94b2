package io.millrace.proxy.traffic.log;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Keeps the JSON log valid when something bypasses SLF4J: {@code System.err}, an uncaught exception or {@code java.util.logging}.
 *
 * <p>The first two are written directly, because they must still appear after the log has stopped.
 *
 * <p>Limits: a line on {@code System.err} is split after {@value #MAX_LINE_BYTES} bytes.
 */
@NullMarked
final class StrayOutput extends OutputStream {
    private static final int MAX_LINE_BYTES = 8192;

    private static boolean captured;

    private final PrintStream out;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    private StrayOutput(PrintStream out) {
        this.out = out;
    }

    /** Redirects all three sources, once. The log must already hold the real standard error. */
    static synchronized void capture() {
        if (captured) {
            return;
        }
        captured = true;
        StrayOutput stray = new StrayOutput(System.err);
        System.setErr(new PrintStream(stray, true, StandardCharsets.UTF_8));
        Thread.setDefaultUncaughtExceptionHandler(stray::uncaught);
        Logger root = Logger.getLogger("");
        for (Handler handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        root.addHandler(new ToSlf4j());
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        for (int i = 0; i < length; i++) {
            write(bytes[offset + i]);
        }
    }

    @Override
    public synchronized void write(int b) {
        if (b != '\n') {
            line.write(b);
        }
        if (b == '\n' || line.size() == MAX_LINE_BYTES) {
            String text = line.toString(StandardCharsets.UTF_8);
            line.reset();
            print(JsonLine.now("warn", "stderr", text, null), text + "\n");
        }
    }

    private void uncaught(Thread thread, Throwable cause) {
        StringWriter stack = new StringWriter();
        cause.printStackTrace(new PrintWriter(stack));
        print(
                JsonLine.now("error", "stderr", "uncaught exception", stack.toString()),
                "Exception in thread \"" + thread.getName() + "\" " + stack);
    }

    /** A reload may have switched the format back to text. */
    private void print(JsonLine json, String text) {
        out.print(ProcessLog.isJson() ? json.encode() : text);
        out.flush();
    }

    private static final class ToSlf4j extends Handler {
        private final Formatter messages = new SimpleFormatter();

        @Override
        public void publish(LogRecord record) {
            org.slf4j.Logger log = LoggerFactory.getLogger(String.valueOf(record.getLoggerName()));
            String message = messages.formatMessage(record);
            int level = record.getLevel().intValue();
            if (level >= Level.SEVERE.intValue()) {
                log.error(message, record.getThrown());
            } else if (level >= Level.WARNING.intValue()) {
                log.warn(message, record.getThrown());
            } else if (level >= Level.INFO.intValue()) {
                log.info(message, record.getThrown());
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
