package io.millrace.proxy.control.client;

import io.millrace.proxy.control.report.ProblemReport.Severity;
import org.jspecify.annotations.Nullable;

/** How much a line matters to an operator, the worst first. */
public enum Tone {
    /** Clients go unserved, or a command has failed. */
    BAD("31"),
    /** It goes on, with less than there should be. */
    WARN("33"),
    /** Somebody wants it so. */
    HAND("36"),
    PLAIN("");

    private final String colour;

    Tone(String colour) {
        this.colour = colour;
    }

    public static Tone of(@Nullable Severity severityOrNull) {
        if (severityOrNull == null) {
            return PLAIN;
        }
        return switch (severityOrNull) {
            case CRITICAL -> BAD;
            case WARNING, RECOVERING -> WARN;
            case MANUAL -> HAND;
        };
    }

    /** For a fault that by itself leaves no client unserved. */
    public static Tone ofSurvivable(@Nullable Severity severity) {
        return severity == Severity.CRITICAL ? WARN : of(severity);
    }

    /** A harmless text in the colour of this tone. */
    String paint(String text) {
        return colour.isEmpty() ? text : "\u001b[" + colour + "m" + text + "\u001b[0m";
    }
}
