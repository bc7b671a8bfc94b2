package io.millrace.proxy.traffic.wire;

import static io.millrace.proxy.traffic.wire.FieldName.Reach.END_TO_END;
import static io.millrace.proxy.traffic.wire.FieldName.Reach.HOP_BY_HOP;
import static io.millrace.proxy.traffic.wire.FieldName.Reach.PINNED;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/**
 * The field names the proxy acts on, and {@link #OTHER} for the rest.
 *
 * <p>Spec: hop-by-hop are the connection-specific fields of RFC 9110 section 7.6.1 and HTTP2-Settings (RFC 7540 section 3.2.1). Proxy-Authenticate and
 * Proxy-Authorization go with them because they address the next hop only (RFC 9110 section 11.7) and that is the balancer, which has no credentials to
 * ask for; {@link Head} keeps those of connection-based schemes. TE goes always: the proxy takes trailers from both sides itself. Transfer-Encoding goes because the proxy frames what it sends.
 */
public enum FieldName {
    OTHER(END_TO_END),
    HOST(PINNED),
    CONTENT_LENGTH(PINNED),
    TRANSFER_ENCODING(HOP_BY_HOP),
    CONNECTION(HOP_BY_HOP),
    KEEP_ALIVE(HOP_BY_HOP),
    PROXY_CONNECTION(HOP_BY_HOP),
    PROXY_AUTHENTICATE(HOP_BY_HOP),
    PROXY_AUTHORIZATION(HOP_BY_HOP),
    TE(HOP_BY_HOP),
    UPGRADE(HOP_BY_HOP),
    HTTP2_SETTINGS(HOP_BY_HOP),
    TRAILER(END_TO_END),
    EXPECT(PINNED),
    X_FORWARDED_FOR(PINNED),
    X_FORWARDED_PROTO(PINNED),
    X_FORWARDED_HOST(PINNED),
    X_REQUEST_ID(PINNED),
    TRACEPARENT(PINNED),
    TRACESTATE(PINNED),
    FORWARDED(PINNED),
    CLIENT_CERT(PINNED),
    CLIENT_CERT_CHAIN(PINNED),
    X_SSL_CLIENT_VERIFY(PINNED),
    X_SSL_CLIENT_DN(PINNED),
    X_SSL_CLIENT_ISSUER(PINNED),
    X_SSL_CLIENT_SERIAL(PINNED),
    X_SSL_CLIENT_SHA256(PINNED),
    AUTHORIZATION(END_TO_END),
    WWW_AUTHENTICATE(END_TO_END),
    DATE(END_TO_END),
    SERVER(END_TO_END);

    private static final FieldName[] ALL = values();
    private static final int LONGEST = 19;
    private static final FieldName[][] BY_LENGTH = byLength();
    private static final NameIndex INDEX = new NameIndex(Arrays.stream(ALL)
            .map(name -> new String(name.lowerCase, StandardCharsets.US_ASCII))
            .toList());

    private final Reach reach;
    private final byte[] lowerCase;

    FieldName(Reach reach) {
        this.reach = reach;
        this.lowerCase = Octets.ascii(name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }

    /** The constant for a token in any case. */
    public static FieldName of(byte[] bytes, int from, int to) {
        return ALL[Math.max(0, INDEX.find(bytes, from, to))];
    }

    /** A small number for packed storage within this process; 0 for {@link #OTHER}. */
    int code() {
        return ordinal();
    }

    static FieldName ofCode(int code) {
        return ALL[code];
    }

    /**
     * Whether a name that is none of the known ones becomes one of them in a backend that reads {@code _ . ~} and their like as a hyphen.
     *
     * <p>Why: {@code X_Forwarded_For} or {@code Content.Length} would otherwise speak with the proxy's voice.
     */
    static boolean alias(byte[] bytes, int from, int to) {
        int length = to - from;
        if (length <= LONGEST) {
            for (FieldName candidate : BY_LENGTH[length]) {
                if (candidate.resembles(bytes, from)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the field speaks about one connection only and is never forwarded. */
    public boolean hopByHop() {
        return reach == HOP_BY_HOP;
    }

    /** Whether a request header of this name is the client's, and never one that the proxy generates. */
    public boolean isFromClient() {
        return reach == END_TO_END || this == HOST;
    }

    /** Whether the field holds credentials or challenges. */
    boolean authenticates() {
        return this == AUTHORIZATION
                || this == WWW_AUTHENTICATE
                || this == PROXY_AUTHORIZATION
                || this == PROXY_AUTHENTICATE;
    }

    /** Whether the field stays although the sender lists it in Connection. */
    boolean pinned() {
        return reach == PINNED;
    }

    private boolean resembles(byte[] bytes, int from) {
        for (int i = 0; i < lowerCase.length; i++) {
            byte octet = bytes[from + i];
            boolean same = Octets.lower(octet) == lowerCase[i] || lowerCase[i] == '-' && Octets.odd(octet);
            if (!same) {
                return false;
            }
        }
        return true;
    }

    private static FieldName[][] byLength() {
        FieldName[][] byLength = new FieldName[LONGEST + 1][];
        for (int length = 0; length <= LONGEST; length++) {
            int wanted = length;
            byLength[length] = Arrays.stream(values())
                    .filter(name -> name != OTHER && name.lowerCase.length == wanted)
                    .toArray(FieldName[]::new);
        }
        return byLength;
    }

    /** How far a field travels. */
    enum Reach {
        /** Forwarded, unless the sender lists it in Connection. */
        END_TO_END,
        /** Never forwarded. */
        HOP_BY_HOP,
        /** Forwarded or replaced by the proxy; listing it in Connection changes nothing. */
        PINNED
    }
}
