package io.millrace.proxy.traffic.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.millrace.proxy.config.LogConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The level and format of the process log. A run-time override wins over the command line, which wins over the file.
 *
 * <p>Threading: any thread. The state is static because a process has one log.
 */
@NullMarked
public final class ProcessLog {

    /**
     * The loggers that {@code debug} applies to. Libraries stay at INFO, because their debug output can contain traffic. That rules out most
     * of {@code sessionsync}, where JGroups logs under the names of our subclasses.
     */
    private static final List<String> DEBUGGABLE =
            List.of("io.millrace.proxy", "io.millrace.healthcheck", "io.millrace.sessionsync.engine.Outbox");

    /** Where the active level comes from. */
    public enum Source {
        CONFIGURATION,
        FLAG,
        OVERRIDE
    }

    /** The active level and its source. */
    public record ActiveLevel(LogConfig.Level level, Source source) {}

    public static final LogFaults FAULTS = new LogFaults();

    private static LogConfig configured = LogConfig.DEFAULT;
    private static LogConfig.@Nullable Level levelFlag;
    private static LogConfig.@Nullable Format formatFlag;
    private static LogConfig.@Nullable Level override;
    private static boolean muted;
    private static volatile boolean json;

    private static volatile boolean owned;

    private ProcessLog() {}

    /** Makes the log Millrace's own. Until then, the settings here have no effect and Logback need not be present. */
    public static void takeOver() {
        owned = true;
    }

    /** False in a program that embeds Millrace. */
    public static boolean isOwned() {
        return owned;
    }

    /** Applies the command line; null stands for a flag that was not given. */
    public static synchronized void useFlags(LogConfig.@Nullable Level level, LogConfig.@Nullable Format format) {
        levelFlag = level;
        formatFlag = format;
        apply();
    }

    /** Applies the file, at startup and after each successful reload. */
    public static synchronized void configure(LogConfig config) {
        configured = config;
        apply();
    }

    /** Sets the level until the process ends; null clears the override. */
    public static synchronized void override(LogConfig.@Nullable Level level) {
        override = level;
        apply();
    }

    /** Suppresses the log, or restores it. */
    public static synchronized void mute(boolean mute) {
        muted = mute;
        apply();
    }

    public static synchronized ActiveLevel level() {
        if (override != null) {
            return new ActiveLevel(override, Source.OVERRIDE);
        }
        return levelFlag != null
                ? new ActiveLevel(levelFlag, Source.FLAG)
                : new ActiveLevel(configured.level(), Source.CONFIGURATION);
    }

    public static boolean isJson() {
        return json;
    }

    private static void apply() {
        if (!owned) {
            return;
        }
        Level level = muted ? Level.OFF : Level.toLevel(level().level().name());
        boolean debug = level.equals(Level.DEBUG);
        setLevel(Logger.ROOT_LOGGER_NAME, debug ? Level.INFO : level);
        for (String name : DEBUGGABLE) {
            setLevel(name, debug ? Level.DEBUG : null);
        }
        json = (formatFlag != null ? formatFlag : configured.format()) == LogConfig.Format.JSON;
        if (json) {
            StrayOutput.capture();
        }
    }

    /** Null inherits the parent's level. Another SLF4J provider, chosen with {@code -Dslf4j.provider}, keeps its own settings. */
    private static void setLevel(String name, @Nullable Level level) {
        if (LoggerFactory.getLogger(name) instanceof Logger logger) {
            logger.setLevel(level);
        }
    }

    /**
     * Writes what is still waiting and ends the log.
     *
     * <p>Limits: gives up after a second, so that a terminal that is held does not keep the process.
     */
    public static void flush() {
        ((LoggerContext) LoggerFactory.getILoggerFactory()).stop();
    }
}
