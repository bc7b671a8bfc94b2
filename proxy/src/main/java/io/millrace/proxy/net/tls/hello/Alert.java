package io.millrace.proxy.net.tls.hello;

/**
 * What a peer is told as the reason for the end of its handshake.
 *
 * <p>Spec: RFC 8446, section 6.2.
 */
public enum Alert {
    UNEXPECTED_MESSAGE(10),
    RECORD_OVERFLOW(22),
    ILLEGAL_PARAMETER(47),
    DECODE_ERROR(50),
    PROTOCOL_VERSION(70),
    INTERNAL_ERROR(80),
    UNRECOGNIZED_NAME(112),
    NO_APPLICATION_PROTOCOL(120);

    private static final byte RECORD_TYPE = 21;
    private static final byte FATAL = 2;

    private final byte code;

    Alert(int code) {
        this.code = (byte) code;
    }

    /** The record that says it to a peer which has no keys yet. Ownership: the caller's. */
    public byte[] record() {
        return new byte[] {RECORD_TYPE, 3, 1, 0, 2, FATAL, code};
    }
}
