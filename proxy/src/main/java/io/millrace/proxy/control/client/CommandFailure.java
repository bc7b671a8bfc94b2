package io.millrace.proxy.control.client;

/** What a command could not do, in one line for whoever typed it. */
public final class CommandFailure extends Exception {
    private static final long serialVersionUID = 1L;

    private final int exitCode;

    private CommandFailure(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    /** Something went wrong at run time. */
    public static CommandFailure failed(String message) {
        return new CommandFailure(ExitCode.FAILED, message);
    }

    /** What was typed cannot be meant. */
    public static CommandFailure misused(String message) {
        return new CommandFailure(ExitCode.MISUSED, message);
    }

    public int exitCode() {
        return exitCode;
    }
}
