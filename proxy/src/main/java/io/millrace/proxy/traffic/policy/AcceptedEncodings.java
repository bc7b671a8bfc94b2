package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The choice of a content coding by a request's {@code Accept-Encoding} headers. It allocates nothing.
 *
 * <p>Spec: RFC 9110 section 12.5.3. A request without the header gets no coding. If a coding is listed twice, the last
 * weight counts. A malformed weight counts as a refusal, since an uncompressed response is always safe.
 */
@NullMarked
public final class AcceptedEncodings {

    private static final HeaderName ACCEPT_ENCODING = HeaderName.of("Accept-Encoding");
    private static final ContentCoding[] CODINGS = ContentCoding.values();

    /* The weights are packed into a long: a slot for each coding, then two more. A slot holds its weight plus one. */
    private static final int ANY = CODINGS.length;
    private static final int IDENTITY = ANY + 1;
    private static final int SLOT_BITS = 10;
    private static final long SLOT_MASK = (1 << SLOT_BITS) - 1;

    private static final int UNLISTED = -1;
    private static final int FULL_WEIGHT = 1000;

    private AcceptedEncodings() {}

    /** Whether the request accepts one of the codings that a node can produce. */
    public static boolean any(RequestHead head) {
        return best(head, List.of(ContentCoding.values())) != null;
    }

    /**
     * The offered coding with the highest weight, or null if the client accepts none or prefers {@code identity}.
     *
     * @param offered in the server's order of preference, which decides between equal weights
     */
    public static @Nullable ContentCoding best(Head request, List<ContentCoding> offered) {
        long weights = weights(request);
        ContentCoding best = null;
        int bestWeight = 0;
        for (int i = 0; i < offered.size(); i++) {
            ContentCoding coding = offered.get(i);
            int listed = weight(weights, slot(coding));
            int weight = listed == UNLISTED ? weight(weights, ANY) : listed;
            if (weight > bestWeight) {
                best = coding;
                bestWeight = weight;
            }
        }
        return bestWeight >= weight(weights, IDENTITY) ? best : null;
    }

    private static int weight(long weights, int slot) {
        return (int) ((weights >>> (slot * SLOT_BITS)) & SLOT_MASK) - 1;
    }

    private static long weights(Head request) {
        byte[] bytes = request.bytes();
        long weights = 0;
        for (int field = 0; field < request.fieldCount(); field++) {
            if (request.dropped(field) || !ACCEPT_ENCODING.matches(request, field)) {
                continue;
            }
            int end = request.valueEnd(field);
            int from = request.valueStart(field);
            while (from < end) {
                int to = Octets.indexOf(',', bytes, from, end);
                int semicolon = Octets.indexOf(';', bytes, from, to);
                int slot =
                        slot(bytes, Octets.skipSpace(bytes, from, semicolon), Octets.trimSpace(bytes, from, semicolon));
                if (slot != UNLISTED) {
                    long weight = semicolon == to ? FULL_WEIGHT : thousandths(bytes, semicolon + 1, to);
                    weights = (weights & ~(SLOT_MASK << (slot * SLOT_BITS))) | ((weight + 1) << (slot * SLOT_BITS));
                }
                from = to + 1;
            }
        }
        return weights;
    }

    private static int slot(ContentCoding coding) {
        return switch (coding) {
            case ZSTD -> 0;
            case BROTLI -> 1;
            case GZIP -> 2;
        };
    }

    private static int slot(byte[] bytes, int from, int to) {
        for (ContentCoding coding : CODINGS) {
            if (Octets.equalAnyCase(coding.token(), bytes, from, to)) {
                return slot(coding);
            }
        }
        if (Octets.equalAnyCase("x-gzip", bytes, from, to)) {
            return slot(ContentCoding.GZIP);
        }
        if (Octets.equalAnyCase("identity", bytes, from, to)) {
            return IDENTITY;
        }
        return Octets.equalAnyCase("*", bytes, from, to) ? ANY : UNLISTED;
    }

    /** Reads {@code q=0.5}. Some clients leave out the zero or send more than three decimals. */
    private static int thousandths(byte[] bytes, int start, int end) {
        int from = Octets.skipSpace(bytes, start, end);
        int to = Octets.trimSpace(bytes, from, end);
        if (to - from < 3 || !Octets.equalAnyCase("q=", bytes, from, from + 2)) {
            return 0;
        }
        int at = from + 2;
        int weight = 0;
        if (bytes[at] == '0' || bytes[at] == '1') {
            weight = (bytes[at++] - '0') * FULL_WEIGHT;
        }
        if (at < to && bytes[at++] != '.') {
            return 0;
        }
        for (int unit = FULL_WEIGHT / 10; at < to; at++, unit /= 10) {
            if (bytes[at] < '0' || bytes[at] > '9') {
                return 0;
            }
            weight += (bytes[at] - '0') * unit;
        }
        return weight <= FULL_WEIGHT ? weight : 0;
    }
}
