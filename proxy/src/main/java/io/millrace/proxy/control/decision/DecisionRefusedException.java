package io.millrace.proxy.control.decision;

import org.jspecify.annotations.NullMarked;

/** A change that conflicts with the current decisions. Nothing has changed, and the message is for the operator. */
@NullMarked
public final class DecisionRefusedException extends Exception {

    private static final long serialVersionUID = 1L;

    public DecisionRefusedException(String message) {
        super(message);
    }

    static DecisionRefusedException tooMany() {
        return new DecisionRefusedException("too many overrides; clear some first");
    }

    public static DecisionRefusedException appliesToCluster(String what) {
        return new DecisionRefusedException(what + " applies to the whole cluster (expected: scope cluster)");
    }
}
