package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.NameIndex;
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

    private static final NameIndex INDEX = new NameIndex(List.of(REGULAR));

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
        int position = INDEX.find(bytes, from, to);
        return position < 0 ? 0 : FIRST + position;
    }
}
