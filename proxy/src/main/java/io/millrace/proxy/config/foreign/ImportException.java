package io.millrace.proxy.config.foreign;

import io.millrace.proxy.config.schema.LookAlikes;
import org.jspecify.annotations.NullMarked;

/** Input that cannot be imported at all, such as a syntax error. The message never quotes an argument. */
@NullMarked
public final class ImportException extends Exception {
    private static final long serialVersionUID = 1L;

    public ImportException(String message) {
        super(message);
    }

    public ImportException(SourceFile file, int line, String message) {
        super(file.name() + ":" + line + ": " + cause(file, line, message));
    }

    /** A no-break space or a typographic quote looks right, so it is named before the error that it causes. */
    private static String cause(SourceFile file, int line, String message) {
        String lookAlike = LookAlikes.unquotedIn(
                file.text().lines().skip(Math.max(0, line - 1)).findFirst().orElse(""));
        return lookAlike.isEmpty() ? message : lookAlike + "; " + message;
    }
}
