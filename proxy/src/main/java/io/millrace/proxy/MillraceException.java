package io.millrace.proxy;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.LibraryVersions;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A start or a reload that failed. The message has one line for each problem, in the form
 * {@code file:line:column: key: message}, without the parts that are unknown.
 */
@NullMarked
public final class MillraceException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final int line;

    MillraceException(List<ConfigProblem> problems) {
        super(problems.stream().map(ConfigProblem::toString).collect(Collectors.joining("\n")));
        file = problems.get(0).file();
        line = problems.get(0).line();
    }

    MillraceException(String file, @Nullable String message) {
        this(List.of(new ConfigProblem(file, 0, 0, "", String.valueOf(message))));
    }

    static MillraceException of(String file, ConfigChangeException refused) {
        return refused.problems().isEmpty()
                ? new MillraceException(file, refused.getMessage())
                : new MillraceException(refused.problems());
    }

    static MillraceException of(String file, LinkageError cause) {
        MillraceException failure =
                new MillraceException(file, LibraryVersions.read().explain(cause));
        failure.initCause(cause);
        return failure;
    }

    /** The file with the first problem. A configuration that was given as text has the file name {@code (text)}. */
    public String file() {
        return file;
    }

    /** The line of the first problem, from 1; 0 if it has none, as with a missing file or a port that is in use. */
    public int line() {
        return line;
    }
}
