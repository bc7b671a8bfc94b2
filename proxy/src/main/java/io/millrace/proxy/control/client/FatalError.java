package io.millrace.proxy.control.client;

import io.millrace.proxy.traffic.log.JsonLine;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports why a command exits, in the format of the log. It writes directly, because the log may already have stopped. */
@NullMarked
public final class FatalError {
    private FatalError() {}

    public static void print(String message, PrintWriter err) {
        if (ProcessLog.isJson()) {
            printJson(message, null, err);
        } else {
            err.println("millrace: " + message);
        }
    }

    public static void printJson(Exception bug, PrintWriter err) {
        StringWriter stack = new StringWriter();
        bug.printStackTrace(new PrintWriter(stack));
        printJson("internal error", stack.toString(), err);
    }

    private static void printJson(String message, @Nullable String stack, PrintWriter err) {
        err.print(JsonLine.now("error", "millrace", message, stack).encode());
        err.flush();
    }
}
