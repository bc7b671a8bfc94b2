package io.millrace.proxy.config.foreign;

import org.jspecify.annotations.NullMarked;

/** Input that cannot be imported at all, such as a syntax error. The message never quotes an argument. */
@NullMarked
public final class ImportException extends Exception {
    private static final long serialVersionUID = 1L;

    public ImportException(String message) {
        super(message);
    }

    public ImportException(SourceFile file, int line, String message) {
        super(file.name() + ":" + line + ": " + message);
    }
}
