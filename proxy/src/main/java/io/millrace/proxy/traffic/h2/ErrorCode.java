package io.millrace.proxy.traffic.h2;

/**
 * Why a stream or a connection ended, as RST_STREAM and GOAWAY say it; the ordinal is the code.
 *
 * <p>Spec: RFC 9113 section 7.
 */
public enum ErrorCode {
    NO_ERROR,
    PROTOCOL_ERROR,
    INTERNAL_ERROR,
    FLOW_CONTROL_ERROR,
    SETTINGS_TIMEOUT,
    STREAM_CLOSED,
    FRAME_SIZE_ERROR,
    REFUSED_STREAM,
    CANCEL,
    COMPRESSION_ERROR,
    CONNECT_ERROR,
    ENHANCE_YOUR_CALM,
    INADEQUATE_SECURITY,
    HTTP_1_1_REQUIRED;

    private static final ErrorCode[] CODES = values();

    /** The constant of a received code; INTERNAL_ERROR for one that is not known, as the RFC wants. */
    static ErrorCode of(long code) {
        return code < CODES.length ? CODES[(int) code] : INTERNAL_ERROR;
    }
}
