package io.millrace.proxy.net.proxyprotocol;

/** Why the beginning of a connection is not taken for a PROXY header. */
public enum ProxyRefusal implements ProxyOutcome {
    NO_HEADER("no PROXY header"),
    LINE_TOO_LONG("line above 107 bytes"),
    BAD_LINE_END("line that does not end with CRLF"),
    BAD_LINE("malformed line"),
    BAD_ADDRESS("malformed address"),
    BAD_PORT("malformed port"),
    UNKNOWN_VERSION("version other than 2 behind the signature of version 2"),
    UNKNOWN_COMMAND("command other than LOCAL and PROXY"),
    OTHER_FAMILY("family or transport other than TCP over IPv4 or IPv6"),
    TOO_LONG("header above 16 KiB"),
    TOO_SHORT("length too small for its addresses"),
    BAD_TLV("malformed extension"),
    REPEATED_TLV("repeated extension"),
    BAD_CHECKSUM("wrong checksum");

    private final String reason;

    ProxyRefusal(String reason) {
        this.reason = reason;
    }

    /** A short English phrase for the log. */
    public String reason() {
        return reason;
    }
}
