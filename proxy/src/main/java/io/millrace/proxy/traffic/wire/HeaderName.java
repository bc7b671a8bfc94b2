package io.millrace.proxy.traffic.wire;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A header name, prepared for searching and editing a {@link Head} without allocation. Immutable. */
@NullMarked
public final class HeaderName {

    private final String text;
    private final byte[] spelling;
    private final byte[] lowerCase;
    private final FieldName kind;

    private HeaderName(String text) {
        this.text = text;
        this.spelling = Octets.ascii(text);
        this.lowerCase = Octets.ascii(text.toLowerCase(Locale.ROOT));
        this.kind = FieldName.of(spelling, 0, spelling.length);
    }

    /** The name with the spelling that added headers get. It must be a token (RFC 9110 section 5.1). */
    public static HeaderName of(String text) {
        if (text.isEmpty() || !text.chars().allMatch(c -> c < 0x80 && Octets.token((byte) c))) {
            throw new IllegalArgumentException("header name: \"" + text + "\" (expected: a token)");
        }
        return new HeaderName(text);
    }

    /** Which of the headers that the proxy acts on this is, or {@link FieldName#OTHER}. */
    public FieldName kind() {
        return kind;
    }

    byte[] spelling() {
        return spelling;
    }

    /** Whether header number {@code field} has this name, in any case. */
    public boolean matches(Head head, int field) {
        return Octets.equalAnyCase(lowerCase, head.bytes(), head.nameStart(field), head.nameEnd(field));
    }

    /** Like {@link #matches}, but also for aliases such as {@code X_Real_IP}, which CGI reads as {@code X-Real-IP}. */
    public boolean matchesAlias(Head head, int field) {
        return matchesAlias(head.bytes(), head.nameStart(field), head.nameEnd(field));
    }

    public boolean matchesAlias(byte[] name, int from, int to) {
        return to - from == lowerCase.length && standsAt(name, from);
    }

    /** Whether the name of header number {@code field}, or an alias of it, starts with this text. */
    public boolean isPrefixOf(Head head, int field) {
        int start = head.nameStart(field);
        return head.nameEnd(field) - start >= lowerCase.length && standsAt(head.bytes(), start);
    }

    private boolean standsAt(byte[] bytes, int start) {
        for (int i = 0; i < lowerCase.length; i++) {
            byte octet = bytes[start + i];
            if (Octets.lower(octet) != lowerCase[i] && !(lowerCase[i] == '-' && Octets.odd(octet))) {
                return false;
            }
        }
        return true;
    }

    @Override
    public String toString() {
        return text;
    }
}
