package io.millrace.proxy.control;

import io.millrace.proxy.config.ConfigProblem;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A part of a node cannot take a configuration. The message says what the operator has to change. */
@NullMarked
public class ConfigChangeException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient List<ConfigProblem> problems;

    public ConfigChangeException(@Nullable String message) {
        super(message);
        this.problems = List.of();
    }

    /** For problems with what the configuration names, such as files. */
    public ConfigChangeException(List<ConfigProblem> problems) {
        super(problems.stream().map(ConfigProblem::toString).collect(Collectors.joining("; ")));
        this.problems = List.copyOf(problems);
    }

    protected ConfigChangeException(ConfigChangeException cause) {
        super(cause.getMessage());
        this.problems = cause.problems;
    }

    /** What is wrong with the configuration; empty if the cause is something else. */
    public List<ConfigProblem> problems() {
        return problems;
    }
}
