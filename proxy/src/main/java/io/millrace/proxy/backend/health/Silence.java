package io.millrace.proxy.backend.health;

import org.jspecify.annotations.NullMarked;

/**
 * Whether any endpoint on another machine answers this node. A refusal is an answer.
 *
 * @param sinceNanos when the present or last silence began
 * @param endedNanos when the last silence ended
 * @param ends how many silences have ended
 */
@NullMarked
public record Silence(Stage stage, long sinceNanos, long endedNanos, long ends) {

    static final Silence NEVER = new Silence(Stage.NONE, 0, 0, 0);

    /** How long no endpoint has answered. */
    public enum Stage {
        NONE,
        /** Long enough that no failover should begin. */
        BEGUN,
        /** Long enough for a verdict. */
        LASTING
    }

    public boolean silent() {
        return stage != Stage.NONE;
    }

    public boolean lasting() {
        return stage == Stage.LASTING;
    }
}
