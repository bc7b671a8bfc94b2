package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.LogConfig;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.traffic.log.ProcessLog;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The routes that show and change the log level. */
@NullMarked
public final class LogLevelRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(LogLevelRoutes.class);

    private static final String RESET = "reset";

    private LogLevelRoutes() {}

    /** The active log level. */
    public record LogLevelReport(
            LogConfig.Level level,

            @JsonPropertyDescription("An override wins over the flag, which wins over the configuration")
            ProcessLog.Source source) {}

    /** A request to change the log level. */
    record LogLevelChange(
            @JsonPropertyDescription("error, warn, info or debug; reset clears the override") @Nullable
            String level,

            @JsonPropertyDescription("Recorded in the log; may be missing") @Nullable
            String reason) {}

    public static Route show() {
        return Route.get("/log-level", "Show the log level", LogLevelReport.class, call -> report());
    }

    public static Route change() {
        return Route.post(
                "/log-level",
                "Override the log level until it is reset or the process ends",
                LogLevelChange.class,
                LogLevelReport.class,
                LogLevelRoutes::override);
    }

    private static Answer override(Call call) throws Problem {
        requireOwnLog();
        LogLevelChange change = call.body(LogLevelChange.class);
        String wanted = change == null ? null : change.level();
        if (change == null || wanted == null) {
            throw invalid("missing");
        }
        LogConfig.Level level = wanted.equalsIgnoreCase(RESET) ? null : parse(wanted);
        Origin origin = Steering.origin(call, change.reason());
        ProcessLog.override(level);
        LOG.info(
                "admin: log level is {}{}, by {}",
                level == null ? "reset to " : "",
                Words.word(ProcessLog.level().level()),
                origin);
        return report();
    }

    private static LogConfig.Level parse(String text) throws Problem {
        try {
            return LogConfig.Level.parse(text);
        } catch (IllegalArgumentException unknown) {
            throw invalid("unknown value \"" + text + "\"");
        }
    }

    private static Problem invalid(String what) {
        return new Problem(
                HttpResponseStatus.BAD_REQUEST, "level: " + what + " (expected: error, warn, info, debug or reset)");
    }

    private static void requireOwnLog() throws Problem {
        if (!ProcessLog.isOwned()) {
            throw new Problem(
                    HttpResponseStatus.CONFLICT, "this node is embedded: the program that runs it sets the log level");
        }
    }

    private static Answer report() throws Problem {
        requireOwnLog();
        ProcessLog.ActiveLevel active = ProcessLog.level();
        return Answer.json(new LogLevelReport(active.level(), active.source()));
    }
}
