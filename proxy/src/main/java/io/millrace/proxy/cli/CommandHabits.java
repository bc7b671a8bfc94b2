package io.millrace.proxy.cli;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** The Millrace command for a word from the command line of HAProxy or nginx, or from HAProxy's runtime API. */
@NullMarked
final class CommandHabits {

    private static final String STOP = "To stop a node gracefully, send it SIGTERM.";

    private CommandHabits() {}

    /** What to type when {@code command} does not know {@code word}; null if it is no known habit. */
    static @Nullable String advice(CommandLine command, String word) {
        return switch (command.getCommandSpec().qualifiedName()) {
            case "millrace" -> ofProgram(command, word);
            case "millrace ctl" -> ofCtl(word);
            case "millrace ctl gtm" -> ofGtm(word);
            default -> null;
        };
    }

    private static @Nullable String ofProgram(CommandLine program, String word) {
        CommandLine ctl = program.getSubcommands().get("ctl");
        if (ctl != null && ctl.getSubcommands().containsKey(word)) {
            return "Use 'millrace ctl " + word + "'.";
        }
        return switch (word) {
            case "-t", "-c", "-f", "test", "configtest", "validate", "start" ->
                "Use 'millrace check FILE' to validate a file, and 'millrace run FILE' to start a node.";
            case "-s", "-sf" -> "Use 'millrace ctl reload' or SIGHUP to reload. " + STOP;
            case "-T" -> "Use 'millrace ctl config' to print the active configuration.";
            case "-v", "-vv" -> "Use 'millrace version'.";
            default -> ofCtl(word);
        };
    }

    private static @Nullable String ofCtl(String word) {
        return switch (word) {
            case "disable", "down", "maint", "maintenance" ->
                "Use 'millrace ctl maintain TARGET' to take it out of service, or 'millrace ctl drain TARGET' to keep"
                        + " its health checks running.";
            case "enable", "up", "undrain" ->
                "Use 'millrace ctl restore TARGET' to undo a drain or maintain, or 'millrace ctl ready TARGET' to"
                        + " override the state in the file.";
            case "set" -> "Use 'millrace ctl weight', 'drain', 'maintain' or 'ready'.";
            case "show", "stat", "stats", "info", "servers", "backends", "upstreams" ->
                "Use 'millrace ctl status', 'pools', 'endpoints', 'sessions' or 'connections'.";
            case "add", "del" -> "Edit the endpoints in the file, then use 'millrace ctl reload'.";
            case "stop", "quit" -> STOP;
            default -> null;
        };
    }

    private static @Nullable String ofGtm(String word) {
        return switch (word) {
            case "disable", "down", "drain", "maintain" -> "Use 'millrace ctl gtm offline TARGET'.";
            case "enable", "up", "ready" ->
                "Use 'millrace ctl gtm restore TARGET' to let its health check decide, or 'online' to force it in.";
            default -> null;
        };
    }
}
