package io.millrace.proxy.net.tls.hello;

/** Why the beginning of a connection is not taken for a ClientHello, or not for one to act on. */
public enum HelloRefusal implements HelloOutcome {
    PLAIN_HTTP("HTTP without TLS", Alert.UNEXPECTED_MESSAGE),
    NOT_TLS("no TLS", Alert.UNEXPECTED_MESSAGE),
    SSL2("a hello of SSL 2", Alert.PROTOCOL_VERSION),
    OTHER_VERSION("version other than 3 in a record", Alert.PROTOCOL_VERSION),
    OTHER_RECORD("another record before the end of the ClientHello", Alert.UNEXPECTED_MESSAGE),
    EMPTY_RECORD("empty record", Alert.UNEXPECTED_MESSAGE),
    LONG_RECORD("record above 16 KiB", Alert.RECORD_OVERFLOW),
    OTHER_MESSAGE("message other than ClientHello", Alert.UNEXPECTED_MESSAGE),
    TOO_LONG("ClientHello above 32 KiB", Alert.ILLEGAL_PARAMETER),
    MORE_IN_RECORD("further messages in the record of the ClientHello", Alert.UNEXPECTED_MESSAGE),
    MALFORMED("malformed ClientHello", Alert.DECODE_ERROR),
    REPEATED_EXTENSION("repeated extension", Alert.ILLEGAL_PARAMETER),
    SEVERAL_NAMES("several server names", Alert.ILLEGAL_PARAMETER),
    BAD_NAME("server name that is none, or has a dot at its end", Alert.ILLEGAL_PARAMETER);

    private final String reason;
    private final Alert alert;

    HelloRefusal(String reason, Alert alert) {
        this.reason = reason;
        this.alert = alert;
    }

    /** A short English phrase for the log. */
    public String reason() {
        return reason;
    }

    /** What the client is told, where it speaks TLS at all. */
    public Alert alert() {
        return alert;
    }
}
