package io.millrace.proxy.http.h2;

import io.millrace.proxy.http.wire.DecodedHeader;
import java.util.ArrayList;
import java.util.List;

/** The names of the static table of HPACK with the first index of each. Spec: RFC 7541 appendix A. */
final class StaticNames {

    static final int AUTHORITY = 1;
    static final int METHOD = 2;
    static final int METHOD_GET = 2;
    static final int METHOD_POST = 3;
    static final int PATH = 4;
    static final int PATH_ROOT = 4;
    static final int SCHEME_HTTP = 6;
    static final int SCHEME_HTTPS = 7;
    static final int STATUS = 8;

    /** The first of the regular fields, which follow one after the other without a gap. */
    private static final int FIRST = 15;

    private static final String[] REGULAR = {
        "accept-charset", "accept-encoding", "accept-language", "accept-ranges", "accept",
        "access-control-allow-origin", "age", "allow", "authorization", "cache-control",
        "content-disposition", "content-encoding", "content-language", "content-length", "content-location",
        "content-range", "content-type", "cookie", "date", "etag",
        "expect", "expires", "from", "host", "if-match",
        "if-modified-since", "if-none-match", "if-range", "if-unmodified-since", "last-modified",
        "link", "location", "max-forwards", "proxy-authenticate", "proxy-authorization",
        "range", "referer", "refresh", "retry-after", "server",
        "set-cookie", "strict-transport-security", "transfer-encoding", "user-agent", "vary",
        "via", "www-authenticate"
    };

    private static final int LONGEST = 27;
    private static final int WORDS_PER_NAME = 4;
    private static final int SLOT_BITS = 8;

    /** The regular names as {@link FieldOctets#lowerWord}s, by index. */
    private static final long[] WORDS = new long[(FIRST + REGULAR.length) * WORDS_PER_NAME];

    /** A hash table of their indexes with linear probing; 0 for a free slot. */
    private static final byte[] SLOTS = new byte[1 << SLOT_BITS];

    static {
        for (int index = FIRST; index < FIRST + REGULAR.length; index++) {
            byte[] name = FieldOctets.ascii(REGULAR[index - FIRST]);
            for (int at = 0; at < name.length; at += Long.BYTES) {
                WORDS[index * WORDS_PER_NAME + at / Long.BYTES] = FieldOctets.lowerWord(name, at, name.length);
            }
            int slot = slot(WORDS[index * WORDS_PER_NAME], name.length);
            while (SLOTS[slot] != 0) {
                slot = slot + 1 & SLOTS.length - 1;
            }
            SLOTS[slot] = (byte) index;
        }
    }

    private StaticNames() {}

    /** The whole static table. Index 1 comes first. */
    static DecodedHeader[] table() {
        List<DecodedHeader> table = new ArrayList<>();
        add(table, ":authority", "");
        add(table, ":method", "GET", "POST");
        add(table, ":path", "/", "/index.html");
        add(table, ":scheme", "http", "https");
        add(table, ":status", "200", "204", "206", "304", "400", "404", "500");
        for (String name : REGULAR) {
            add(table, name, name.equals("accept-encoding") ? "gzip, deflate" : "");
        }
        return table.toArray(DecodedHeader[]::new);
    }

    private static void add(List<DecodedHeader> table, String name, String... values) {
        for (String value : values) {
            table.add(DecodedHeader.of(name, value));
        }
    }

    /** The index of a regular field's name in any case; 0 for one that is not in the table. */
    static int index(byte[] bytes, int from, int to) {
        if (to - from > LONGEST) {
            return 0;
        }
        long first = FieldOctets.lowerWord(bytes, from, to);
        for (int slot = slot(first, to - from); SLOTS[slot] != 0; slot = slot + 1 & SLOTS.length - 1) {
            int index = SLOTS[slot];
            if (WORDS[index * WORDS_PER_NAME] == first && endsAlike(index * WORDS_PER_NAME, bytes, from, to)) {
                return index;
            }
        }
        return 0;
    }

    private static int slot(long firstWord, int length) {
        return (int) ((firstWord + length) * 0x9e37_79b9_7f4a_7c15L >>> Long.SIZE - SLOT_BITS);
    }

    /** Compares the words after the first, and that the table's name has no more. */
    private static boolean endsAlike(int firstWordAt, byte[] bytes, int from, int to) {
        int word = 1;
        for (int at = from + Long.BYTES; at < to; at += Long.BYTES) {
            if (WORDS[firstWordAt + word++] != FieldOctets.lowerWord(bytes, at, to)) {
                return false;
            }
        }
        return word == WORDS_PER_NAME || WORDS[firstWordAt + word] == 0;
    }
}
