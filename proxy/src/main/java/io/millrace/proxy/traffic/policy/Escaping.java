package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** How a client's text is written so that it stays a value where it is put. */
@NullMarked
public enum Escaping {
    /** For plain text, and for headers, where {@link Head#add} replaces control characters. */
    NONE,
    /** For a request's own path and query, whose structure and escapes are kept. Browsers read a backslash as a slash. */
    URL,
    /** Like URL, and also for the other characters that RFC 3986 does not allow there, as nginx rewrites a path. */
    STRICT_URL,
    /** For other text in the path of a URL. */
    PATH_VALUE,
    /** For a part of a request's path that moves to the query; its escapes are kept. */
    PATH_IN_QUERY,
    /** For the value of a query parameter. */
    QUERY_VALUE,
    HTML,
    JSON;

    private static final String HEX = "0123456789ABCDEF";

    public void write(byte[] text, int from, int to, TextBuffer out) {
        if (this == NONE) {
            out.add(text, from, to);
            return;
        }
        for (int i = from; i < to; i++) {
            write(text[i] & 0xff, out);
        }
    }

    /** Writes one byte for each character. */
    void write(String text, TextBuffer out) {
        for (int i = 0; i < text.length(); i++) {
            write(text.charAt(i), out);
        }
    }

    private void write(int octet, TextBuffer out) {
        if (escapes(octet)) {
            out.add(this == HTML ? "&#x" : this == JSON ? "\\u00" : "%");
            out.add(HEX.charAt(octet >> 4));
            out.add(HEX.charAt(octet & 0xf));
            out.add(this == HTML ? ";" : "");
        } else {
            out.add(octet);
        }
    }

    private boolean escapes(int octet) {
        boolean visible = octet > ' ' && octet < 0x7f;
        return switch (this) {
            case NONE -> false;
            case URL -> !visible || octet == '\\';
            case STRICT_URL -> !visible || "\\\"<>^`{|}".indexOf(octet) >= 0;
            case PATH_VALUE -> !visible || "\\\"<>%?#".indexOf(octet) >= 0;
            case PATH_IN_QUERY -> "&+;=".indexOf(octet) >= 0;
            case QUERY_VALUE -> !visible || "\\\"<>%&+;#".indexOf(octet) >= 0;
            case HTML -> "&<>\"'".indexOf(octet) >= 0;
            case JSON -> octet < ' ' || octet >= 0x7f || octet == '"' || octet == '\\';
        };
    }
}
