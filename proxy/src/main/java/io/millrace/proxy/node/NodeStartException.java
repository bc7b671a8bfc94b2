package io.millrace.proxy.node;

import io.millrace.proxy.control.ConfigChangeException;

/** The node could not start. The message says what the operator has to change. */
public final class NodeStartException extends ConfigChangeException {

    private static final long serialVersionUID = 1L;

    public NodeStartException(String message) {
        super(message);
    }

    public NodeStartException(ConfigChangeException cause) {
        super(cause);
    }
}
