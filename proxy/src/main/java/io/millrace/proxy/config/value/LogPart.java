package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;

/** A piece of an access log's line. */
public sealed interface LogPart {

    /** Text as it stands, which is ASCII without control characters. */
    record Literal(String text) implements LogPart {}

    /** What is known of the exchange or connection. */
    record Known(LogField field) implements LogPart {}

    /** The first field of that name of the request's head; {@code name} is in lower case. */
    record RequestField(String name) implements LogPart {}

    /** A request header after the listener's edits. Only a {@link ValueTemplate} has it. */
    record BackendHeader(String name) implements LogPart {}

    /** A claim of the request's verified token. */
    record Claim(String name) implements LogPart {
        public static final int MAX_NAME = 128;

        /** Visible ASCII without braces. */
        static final String FORM = "[!-z|~]{1," + MAX_NAME + "}";

        public static ScalarType<String> nameType() {
            return Scalars.text("a claim name such as sub", MAX_NAME, FORM, text -> text);
        }
    }
}
