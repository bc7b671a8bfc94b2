package io.millrace.proxy.traffic.wire;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Recognizes families of request headers by their name, {@code name[from, to)}. */
@NullMarked
public final class HeaderFamilies {

    private static final byte[] X = Octets.ascii("x-");
    private static final byte[] META = Octets.ascii("-meta-");
    private static final byte[] FORWARDED = Octets.ascii("forwarded");

    /** What follows {@code X-Forwarded-}, up to any further hyphen. */
    private static final NameIndex URL_PARTS = new NameIndex(List.of(
            "base context https method path port prefix protocol query scheme script server ssl uri url".split(" ")));

    private HeaderFamilies() {}

    /** The user's metadata for an object store, {@code [X-]VENDOR-Meta-NAME}. No proxy vouches for such a header. */
    static boolean isObjectMetadata(byte[] name, int from, int to) {
        int vendor = Octets.startsAnyCase(X, name, from, to) ? from + X.length : from;
        return Octets.startsAnyCase(META, name, wordEnd(name, vendor, to), to);
    }

    /** Such as X-Forwarded-Port or its alias X_Forwarded_Port, from which frameworks build the request's URL. */
    public static boolean describesUrl(byte[] name, int from, int to) {
        int part = from + X.length + FORWARDED.length + 1;
        return part < to
                && Octets.lower(name[from]) == 'x'
                && isSeparator(name[from + 1])
                && isSeparator(name[part - 1])
                && Octets.startsAnyCase(FORWARDED, name, from + X.length, to)
                && URL_PARTS.find(name, part, wordEnd(name, part, to)) >= 0;
    }

    private static int wordEnd(byte[] name, int from, int to) {
        int at = from;
        while (at < to && !isSeparator(name[at])) {
            at++;
        }
        return at;
    }

    private static boolean isSeparator(byte octet) {
        return octet == '-' || Octets.odd(octet);
    }
}
