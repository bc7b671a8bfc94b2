package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.CommandFailure;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** The help text of {@code millrace archive}. The launcher runs that command, because it owns the JVM options. */
@Command(
        name = "archive",
        description = {
            "Build the JVM class archive, which halves the start time.",
            "It is written to $MILLRACE_ARCHIVE_DIR, else to the installation if that is writable, else to the user's"
                    + " cache directory. Run this again after you upgrade Millrace or Java."
        },
        mixinStandardHelpOptions = true)
@NullMarked
final class ArchiveCommand implements Callable<Integer> {
    @Override
    public Integer call() throws CommandFailure {
        throw CommandFailure.misused("archive needs the launcher script (run: bin/millrace archive)");
    }
}
