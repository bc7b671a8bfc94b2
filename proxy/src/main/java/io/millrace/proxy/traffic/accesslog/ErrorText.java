package io.millrace.proxy.traffic.accesslog;

import java.io.IOException;
import java.net.PortUnreachableException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Describes an I/O error for operators. For several errors the JDK states the reason only in the exception's class name. */
@NullMarked
final class ErrorText {
    private ErrorText() {}

    static String of(IOException error) {
        if (error.getCause() instanceof IOException cause) {
            return of(cause);
        }
        if (error instanceof NoSuchFileException) {
            return error.getMessage() + ": no such file or directory";
        }
        if (error instanceof AccessDeniedException) {
            return error.getMessage() + ": permission denied";
        }
        if (error instanceof UnknownHostException) {
            return "cannot resolve " + error.getMessage();
        }
        if (error instanceof PortUnreachableException) {
            return "port unreachable";
        }
        return Objects.requireNonNullElse(error.getMessage(), "input/output error");
    }
}
