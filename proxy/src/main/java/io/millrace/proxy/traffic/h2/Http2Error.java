package io.millrace.proxy.traffic.h2;

/** The peer has broken a rule for which the whole connection ends. Why: no stack trace, since peers can provoke as many as they like. */
public final class Http2Error extends Exception {

    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final Flood flood;

    Http2Error(ErrorCode code, String what) {
        super(what, null, false, false);
        this.code = code;
        this.flood = null;
    }

    Http2Error(Flood flood) {
        super(flood.what(), null, false, false);
        this.code = ErrorCode.ENHANCE_YOUR_CALM;
        this.flood = flood;
    }

    ErrorCode code() {
        return code;
    }

    /** What came too often; null when it was something else. */
    Flood floodOrNull() {
        return flood;
    }
}
