package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.NameIndex;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The static table of QPACK. Threading: any. Spec: RFC 9204 appendix A. */
@NullMarked
final class QpackTable {
    static final int NONE = -1;

    /** Each row is a name with its consecutive values. */
    private static final String[][] ROWS = {
        {":authority", ""},
        {":path", "/"},
        {"age", "0"},
        {"content-disposition", ""},
        {"content-length", "0"},
        {"cookie", ""},
        {"date", ""},
        {"etag", ""},
        {"if-modified-since", ""},
        {"if-none-match", ""},
        {"last-modified", ""},
        {"link", ""},
        {"location", ""},
        {"referer", ""},
        {"set-cookie", ""},
        {":method", "CONNECT", "DELETE", "GET", "HEAD", "OPTIONS", "POST", "PUT"},
        {":scheme", "http", "https"},
        {":status", "103", "200", "304", "404", "503"},
        {"accept", "*/*", "application/dns-message"},
        {"accept-encoding", "gzip, deflate, br"},
        {"accept-ranges", "bytes"},
        {"access-control-allow-headers", "cache-control", "content-type"},
        {"access-control-allow-origin", "*"},
        {
            "cache-control",
            "max-age=0",
            "max-age=2592000",
            "max-age=604800",
            "no-cache",
            "no-store",
            "public, max-age=31536000"
        },
        {"content-encoding", "br", "gzip"},
        {
            "content-type",
            "application/dns-message",
            "application/javascript",
            "application/json",
            "application/x-www-form-urlencoded",
            "image/gif",
            "image/jpeg",
            "image/png",
            "text/css",
            "text/html; charset=utf-8",
            "text/plain",
            "text/plain;charset=utf-8"
        },
        {"range", "bytes=0-"},
        {
            "strict-transport-security",
            "max-age=31536000",
            "max-age=31536000; includesubdomains",
            "max-age=31536000; includesubdomains; preload"
        },
        {"vary", "accept-encoding", "origin"},
        {"x-content-type-options", "nosniff"},
        {"x-xss-protection", "1; mode=block"},
        {":status", "100", "204", "206", "302", "400", "403", "421", "425", "500"},
        {"accept-language", ""},
        {"access-control-allow-credentials", "FALSE", "TRUE"},
        {"access-control-allow-headers", "*"},
        {"access-control-allow-methods", "get", "get, post, options", "options"},
        {"access-control-expose-headers", "content-length"},
        {"access-control-request-headers", "content-type"},
        {"access-control-request-method", "get", "post"},
        {"alt-svc", "clear"},
        {"authorization", ""},
        {"content-security-policy", "script-src 'none'; object-src 'none'; base-uri 'none'"},
        {"early-data", "1"},
        {"expect-ct", ""},
        {"forwarded", ""},
        {"if-range", ""},
        {"origin", ""},
        {"purpose", "prefetch"},
        {"server", ""},
        {"timing-allow-origin", "*"},
        {"upgrade-insecure-requests", "1"},
        {"user-agent", ""},
        {"x-forwarded-for", ""},
        {"x-frame-options", "deny", "sameorigin"}
    };

    private static final DecodedHeader[] ENTRIES = Arrays.stream(ROWS)
            .flatMap(row -> Arrays.stream(row).skip(1).map(value -> DecodedHeader.of(row[0], value)))
            .toArray(DecodedHeader[]::new);

    static final int SIZE = ENTRIES.length;

    private static final List<String> NAMES = Arrays.stream(ROWS)
            .flatMap(row -> Arrays.stream(row).skip(1).map(value -> row[0]))
            .toList();
    private static final NameIndex BY_NAME = new NameIndex(NAMES);

    /** By the index of a name: a list of the entries that {@link #findValue} may return, linked through NEXT. */
    private static final byte[] FIRST = new byte[SIZE];

    private static final byte[] NEXT = new byte[SIZE];

    static {
        Arrays.fill(FIRST, (byte) NONE);
        for (int index = SIZE - 1; index >= 0; index--) {
            int first = NAMES.indexOf(NAMES.get(index));
            // Clients on Netty would read most such values without the space.
            boolean ambiguous = new String(ENTRIES[index].bytes(), StandardCharsets.US_ASCII).contains("; ");
            if (!ambiguous) {
                NEXT[index] = FIRST[first];
                FIRST[first] = (byte) index;
            }
        }
    }

    private QpackTable() {}

    /** The entry is shared, and must not be changed. */
    static DecodedHeader get(int index) {
        return ENTRIES[index];
    }

    /** The first entry with this name in any case, or {@link #NONE}. */
    static int findName(byte[] bytes, int from, int to) {
        return BY_NAME.find(bytes, from, to);
    }

    /** The entry with this value and the name that {@link #findName} has found, or {@link #NONE}. */
    static int findValue(int nameIndex, byte[] bytes, int from, int to) {
        for (int index = FIRST[nameIndex]; index != NONE; index = NEXT[index]) {
            DecodedHeader entry = ENTRIES[index];
            if (Arrays.equals(entry.bytes(), entry.valueStart(), entry.valueEnd(), bytes, from, to)) {
                return index;
            }
        }
        return NONE;
    }
}
