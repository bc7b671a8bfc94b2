package io.millrace.proxy.node;

import io.millrace.proxy.control.ConfigChangeException;

/** A new configuration could not be put in force; the old one goes on. The message says why. */
public final class NodeReloadException extends ConfigChangeException {

    private static final long serialVersionUID = 1L;

    public NodeReloadException(String message) {
        super(message);
    }

    public NodeReloadException(ConfigChangeException cause) {
        super(cause);
    }
}
