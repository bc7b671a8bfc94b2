package io.millrace.bench.compare.host;

/** A reason why nothing can be measured, in words for the user: something is missing, or does not start. */
public class CannotCompare extends RuntimeException {
    private static final long serialVersionUID = 1;

    public CannotCompare(String message) {
        super(message);
    }
}
