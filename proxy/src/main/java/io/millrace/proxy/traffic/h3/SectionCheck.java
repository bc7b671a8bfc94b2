package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.netty.handler.codec.http.HttpUtil;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Passes on the headers or trailers of one request, and finds what HTTP/2's receivers do not treat as malformed.
 *
 * <p>Spec: RFC 9114 sections 4.1.2, 4.2 and 4.3.1.
 */
@NullMarked
final class SectionCheck implements FieldReceiver {
    private static final byte[] AUTHORITY = ascii(":authority");
    private static final byte[] TRAILERS = ascii("trailers");

    private final FieldReceiver receiver;
    private final boolean trailers;
    private long contentLength = -1;
    private boolean hasAuthority;
    private boolean malformed;

    SectionCheck(FieldReceiver receiver, boolean trailers) {
        this.receiver = receiver;
        this.trailers = trailers;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void field(DecodedHeader line) {
        switch (line.kind()) {
            case CONTENT_LENGTH -> {
                onContentLength(line);
                return;
            }
            case OTHER -> {
                if (!line.isValidRegular()) {
                    onPseudoHeader(line);
                }
            }
            case HOST -> hasAuthority |= line.valueLength() > 0;
            case TE -> malformed |= !line.valueIsAnyCase(TRAILERS, TRAILERS.length);
            default -> malformed |= line.isConnectionSpecific();
        }
        receiver.field(line);
    }

    private void onPseudoHeader(DecodedHeader line) {
        malformed |= trailers || !line.isValidPseudo();
        hasAuthority |= line.nameIs(AUTHORITY);
    }

    /** Equal lengths become one (RFC 9110 section 8.6). */
    private void onContentLength(DecodedHeader line) {
        String value = new String(line.bytes(), line.valueStart(), line.valueLength(), StandardCharsets.ISO_8859_1);
        long length;
        try {
            length = malformed ? -1 : HttpUtil.normalizeAndGetContentLength(List.of(value), false, true);
        } catch (IllegalArgumentException invalid) {
            length = -1;
        }
        malformed = length < 0 || (contentLength >= 0 && length != contentLength);
        if (!malformed && contentLength < 0) {
            contentLength = length;
            receiver.field(DecodedHeader.of("content-length", Long.toString(length)));
        }
    }

    boolean malformed() {
        return malformed || (!trailers && !hasAuthority);
    }
}
