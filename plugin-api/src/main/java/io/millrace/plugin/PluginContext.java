package io.millrace.plugin;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The settings and services of one filter or source. Read the settings in {@code create}: one that it does not read is
 * refused as unknown. A missing or wrong setting throws {@link IllegalArgumentException}, which is reported with its line.
 */
@NullMarked
public interface PluginContext {
    /** A required setting. */
    String string(String key);

    /** An optional setting. */
    String string(String key, String otherwise);

    /** An optional whole number. */
    long number(String key, long otherwise);

    /** An optional switch: true or false. */
    boolean flag(String key, boolean otherwise);

    /**
     * A required file name, relative to the configuration file. If the file has changed, a reload creates the filter or
     * source again.
     */
    Path file(String key);

    /** All settings, as unmodifiable maps, lists and strings. A plug-in that calls this checks for unknown ones itself. */
    Map<String, Object> settings();

    /**
     * Returns what increments a counter in {@code millrace_plugin_events_total}. Call this in {@code create}, for up to
     * 64 events whose names are like those of plug-ins.
     */
    Runnable counter(String event);

    /** Writes one line to Millrace's log. Any thread may call it at any time. */
    void log(System.Logger.Level level, String message);
}
