package io.millrace.proxy.config.tls;

/** What a client gets who asks for a name that no certificate is for. */
public enum UnknownNames {
    /** The first certificate of the listener, as does a client that says no name. */
    DEFAULT,
    /** An alert and the end of the connection; a client that says no name gets the first certificate. */
    REFUSE,
    /** As {@link #REFUSE}, and also for a client that sends no name. */
    STRICT
}
