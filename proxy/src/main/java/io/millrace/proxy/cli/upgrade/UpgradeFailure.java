package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.control.client.ExitCode;
import org.jspecify.annotations.NullMarked;

/** Why an upgrade did not happen, with the exit code of the command. */
@NullMarked
final class UpgradeFailure extends Exception {

    private static final long serialVersionUID = 1L;

    private final int exitCode;

    UpgradeFailure(String reason) {
        this(ExitCode.FAILED, reason);
    }

    UpgradeFailure(int exitCode, String reason) {
        super(reason);
        this.exitCode = exitCode;
    }

    int exitCode() {
        return exitCode;
    }
}
