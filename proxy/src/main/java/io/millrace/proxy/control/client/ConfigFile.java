package io.millrace.proxy.control.client;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;

/** A configuration file as the commands read it. */
public final class ConfigFile {

    private ConfigFile() {}

    /** The configuration in {@code file}; null when it has problems, which are then on {@code err}. */
    public static ConfigReader.Valid readOrNull(Path file, PrintWriter err) {
        return validOrNull(ConfigReader.readFile(file), err);
    }

    /** Like {@link #readOrNull}, and applies the file's log settings first, even those of an invalid file. */
    public static ConfigReader.Valid readToRunOrNull(Path file, PrintWriter err) {
        return validOrNull(applyLog(ConfigReader.readFile(file)), err);
    }

    /** Applies the log settings of {@code result}, and returns it. */
    public static ConfigReader.Result applyLog(ConfigReader.Result result) {
        ProcessLog.configure(
                result instanceof ConfigReader.Valid valid
                        ? valid.config().log()
                        : ((ConfigReader.Invalid) result).log());
        return result;
    }

    /** Null for an invalid one, whose problems are then on {@code err}. */
    public static ConfigReader.Valid validOrNull(ConfigReader.Result result, PrintWriter err) {
        if (result instanceof ConfigReader.Valid valid) {
            return valid;
        }
        print(Problems.of((ConfigReader.Invalid) result), err);
        return null;
    }

    public static void print(List<ConfigProblem> problems, PrintWriter err) {
        if (ProcessLog.isJson()) {
            problems.forEach(problem -> FatalError.print("invalid configuration: " + problem, err));
            return;
        }
        err.println("millrace: the configuration cannot be used:");
        problems.forEach(problem -> err.println("  " + problem));
        err.flush();
    }
}
