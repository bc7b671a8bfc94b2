package io.millrace.proxy.net.tls;

import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A changed certificate, key, CA or CRL file that was refused, so that its old content stays active.
 *
 * @param file null if the error concerns all files of the owner
 * @param sinceNanos since when the owner has had an unusable file
 */
@NullMarked
public record UnusableFile(FromFiles.Owner owner, @Nullable Path file, String error, long sinceNanos) {

    /** One line for the operator. */
    public String text() {
        return owner + ": a changed file cannot be used, so its old content stays active: " + error;
    }
}
