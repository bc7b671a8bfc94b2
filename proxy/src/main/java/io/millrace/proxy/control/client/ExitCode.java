package io.millrace.proxy.control.client;

/** What the process says to its parent when it leaves. */
public final class ExitCode {
    public static final int FINE = 0;

    /** Something went wrong at run time, such as a port in use. */
    public static final int FAILED = 1;

    /** The command line or the configuration is wrong. */
    public static final int MISUSED = 2;

    private ExitCode() {}
}
