package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.RequestHead;

/**
 * Writes the headers of an HTTP/2 request into a {@link RequestHead} as they are decoded. The HTTP/1.1 parser reads only the request line
 * and the lines made here; the client's headers are appended as validated lines. It then judges their meaning as for any request.
 *
 * <p>What HTTP/1.1 has no words for is judged here: pseudo-fields, the case of names, fields about a connection, and every byte that could
 * end a line. What is left can be read in one way only.
 *
 * <p>Crumbs of cookies become one field. An extended CONNECT for WebSocket becomes the GET with Upgrade that it stands for.
 *
 * <p>Threading: its worker; one serves all connections of it, since a block is decompressed within one call. Limits: a list of more than
 * {@code maxListBytes} (RFC 9113 section 6.5.2), or of more than {@code maxFields} (all crumbs count as one), is read to its end and not kept.
 *
 * <p>Spec: RFC 9113 section 8, RFC 8441 section 4.
 */
public final class RequestText implements FieldReceiver {

    /** What became of a block. */
    public enum Verdict {
        /** Ready for {@link #complete}. */
        SOUND,
        /** It breaks the rules of HTTP/2: nobody is to see it. */
        MALFORMED,
        TOO_LARGE,
        /** CONNECT for anything but WebSocket. */
        CONNECT
    }

    private static final byte[] VERSION = FieldOctets.ascii(" HTTP/1.1\r\n");
    private static final byte[] HOST = FieldOctets.ascii("host: ");
    private static final byte[] COOKIE = FieldOctets.ascii("cookie: ");
    private static final byte[] CHUNKED = FieldOctets.ascii("transfer-encoding: chunked\r\n");
    private static final byte[] GET = FieldOctets.ascii("GET");
    private static final byte[] UPGRADE = FieldOctets.ascii("connection: upgrade\r\nupgrade: ");
    private static final byte[] WEBSOCKET_KEY = FieldOctets.ascii("sec-websocket-key: ");
    private static final byte[] SPACE = FieldOctets.ascii(" ");
    private static final byte[] CRLF = FieldOctets.ascii("\r\n");
    private static final byte[] CONNECT = FieldOctets.ascii("CONNECT");
    private static final byte[] HEAD = FieldOctets.ascii("HEAD");
    private static final byte[] OPTIONS = FieldOctets.ascii("OPTIONS");
    private static final byte[] ASTERISK = FieldOctets.ascii("*");
    private static final byte[] TRAILERS = FieldOctets.ascii("trailers");
    private static final byte[] WEBSOCKET = FieldOctets.ascii("websocket");
    private static final byte[] HTTP = FieldOctets.ascii("http");
    private static final byte[] HTTPS = FieldOctets.ascii("https");
    private static final byte[] GRPC = FieldOctets.ascii("application/grpc");

    private static final byte[] METHOD_NAME = FieldOctets.ascii(":method");
    private static final byte[] SCHEME_NAME = FieldOctets.ascii(":scheme");
    private static final byte[] AUTHORITY_NAME = FieldOctets.ascii(":authority");
    private static final byte[] PATH_NAME = FieldOctets.ascii(":path");
    private static final byte[] PROTOCOL_NAME = FieldOctets.ascii(":protocol");
    private static final byte[] COOKIE_NAME = FieldOctets.ascii("cookie");
    private static final byte[] CONTENT_TYPE_NAME = FieldOctets.ascii("content-type");
    private static final byte[] GRPC_TIMEOUT_NAME = FieldOctets.ascii("grpc-timeout");
    private static final byte[] WEBSOCKET_KEY_NAME = FieldOctets.ascii("sec-websocket-key");
    private static final int COOKIE_TRAITS = DecodedHeader.of("cookie", "").traits();

    private RequestHead target;
    private int maxListBytes;
    private int maxFields;

    // A pseudo-field cannot be empty, so an empty text means that it is missing.
    private final Text method = new Text();
    private final Text authority = new Text();
    private final Text path = new Text();
    private final Text protocol = new Text();
    private boolean hasScheme;
    private boolean knownScheme;

    private final Text cookies = new Text();
    private final DecodedHeader cookieLine = new DecodedHeader();
    private boolean cookieNeverIndexed;
    private boolean hasHost;
    private boolean hostDiffers;
    private boolean regular;
    private boolean malformed;
    private boolean tooLarge;
    private boolean hasLength;
    private boolean grpc;
    private long callNanos;
    private int listBytes;
    private int fieldCount;

    /** Makes ready for the next block, which goes into the empty {@code head}. */
    public void begin(RequestHead head, int maximumListBytes, int maximumFields) {
        target = head;
        maxListBytes = maximumListBytes;
        maxFields = maximumFields;
        method.clear();
        authority.clear();
        path.clear();
        protocol.clear();
        hasScheme = false;
        knownScheme = false;
        hasHost = false;
        hostDiffers = false;
        cookies.clear();
        cookieNeverIndexed = false;
        regular = false;
        malformed = false;
        tooLarge = false;
        hasLength = false;
        grpc = false;
        callNanos = GrpcTimeout.NONE;
        listBytes = 0;
        fieldCount = 0;
    }

    @Override
    public void field(DecodedHeader line) {
        listBytes += line.listedBytes();
        tooLarge |= listBytes > maxListBytes;
        if (malformed || tooLarge) {
            return;
        }
        if (line.bytes()[line.start()] == ':' && line.nameLength() > 0) {
            malformed = regular || !line.isValidPseudo() || !takePseudoField(line);
        } else {
            endPseudoFields();
            boolean crumb = line.nameIs(COOKIE_NAME);
            tooLarge = (!crumb || cookies.isEmpty()) && ++fieldCount > maxFields;
            malformed = !tooLarge && !(line.isValidRegular() && (crumb ? takeCookie(line) : takeField(line)));
        }
    }

    private boolean takePseudoField(DecodedHeader line) {
        if (line.nameIs(PATH_NAME)) {
            target.pathNeverIndexed(line.neverIndexed());
            return takeOnce(path, line);
        }
        if (line.nameIs(METHOD_NAME)) {
            return takeOnce(method, line);
        }
        if (line.nameIs(AUTHORITY_NAME)) {
            if (line.neverIndexed()) {
                // It becomes Host, the first header.
                target.markNeverIndexed(0);
            }
            return takeOnce(authority, line);
        }
        if (line.nameIs(SCHEME_NAME) && !hasScheme) {
            hasScheme = true;
            knownScheme = line.valueIsAnyCase(HTTPS, HTTPS.length) || line.valueIsAnyCase(HTTP, HTTP.length);
            return true;
        }
        return line.nameIs(PROTOCOL_NAME) && takeOnce(protocol, line);
    }

    private static boolean takeOnce(Text value, DecodedHeader line) {
        boolean first = value.isEmpty();
        value.addValue(line);
        return first;
    }

    /** Has the parser read the request line and Host. If they are incomplete it refuses them, but the verdict comes first. */
    private void endPseudoFields() {
        if (regular) {
            return;
        }
        regular = true;
        if (tunnel()) {
            feed(GET);
        } else {
            feed(method);
        }
        feed(SPACE);
        feed(path);
        feed(VERSION);
        if (!authority.isEmpty()) {
            feed(HOST);
            feed(authority);
            feed(CRLF);
        }
        target.advance();
    }

    private boolean takeField(DecodedHeader line) {
        switch (line.kind()) {
            case OTHER -> {
                if (line.nameIs(CONTENT_TYPE_NAME)) {
                    grpc |= line.valueStartsAnyCase(GRPC);
                } else if (line.nameIs(GRPC_TIMEOUT_NAME)) {
                    callNanos = GrpcTimeout.nanos(line);
                } else if (tunnel() && line.nameIs(WEBSOCKET_KEY_NAME)) {
                    return true;
                }
            }
            case HOST -> {
                return takeHost(line);
            }
            case TE -> {
                if (!line.valueIsAnyCase(TRAILERS, TRAILERS.length)) {
                    return false;
                }
            }
            case CONTENT_LENGTH -> hasLength = true;
            default -> {
                if (line.isConnectionSpecific()) {
                    return false;
                }
            }
        }
        target.append(line);
        return true;
    }

    private boolean takeHost(DecodedHeader line) {
        boolean first = !hasHost;
        hasHost = true;
        if (authority.isEmpty()) {
            target.append(line);
        } else {
            hostDiffers = !line.valueIsAnyCase(authority.bytes(), authority.length());
        }
        return first;
    }

    private boolean takeCookie(DecodedHeader crumb) {
        if (cookies.isEmpty()) {
            cookies.add(COOKIE);
        } else {
            cookies.add(';').add(' ');
        }
        cookies.addValue(crumb);
        cookieNeverIndexed |= crumb.neverIndexed();
        return true;
    }

    /** What the block is, now that it is complete. */
    public Verdict verdict(boolean endStream) {
        if (malformed) {
            return Verdict.MALFORMED;
        }
        if (tooLarge) {
            return Verdict.TOO_LARGE;
        }
        if (method.isEmpty()) {
            return Verdict.MALFORMED;
        }
        if (method.is(CONNECT)) {
            return verdictOfConnect(endStream);
        }
        return protocol.isEmpty() && soundTarget() ? Verdict.SOUND : Verdict.MALFORMED;
    }

    private Verdict verdictOfConnect(boolean endStream) {
        if (protocol.isEmpty()) {
            boolean plain = !authority.isEmpty() && !hasScheme && path.isEmpty();
            return plain ? Verdict.CONNECT : Verdict.MALFORMED;
        }
        if (authority.isEmpty() || !soundTarget()) {
            return Verdict.MALFORMED;
        }
        return protocol.is(WEBSOCKET) && !endStream && !hasLength ? Verdict.SOUND : Verdict.CONNECT;
    }

    private boolean soundTarget() {
        if (!knownScheme || path.isEmpty() || hostDiffers) {
            return false;
        }
        return path.bytes()[0] == '/' || path.is(ASTERISK) && method.is(OPTIONS);
    }

    /** Whether the client speaks gRPC, and so is told of failures in its way. */
    public boolean grpc() {
        return grpc;
    }

    /** The time that the client gives a call of gRPC, in nanoseconds; {@link Long#MAX_VALUE} for any. */
    public long callNanos() {
        return callNanos;
    }

    /** Whether the method is HEAD, so that no answer has a body; known of a request that is refused, too. */
    public boolean head() {
        return method.is(HEAD);
    }

    /** Whether the sound request asks for a tunnel. */
    public boolean tunnel() {
        return !protocol.isEmpty();
    }

    /** Returns the head of {@link #begin} to its owner. */
    public RequestHead takeHead() {
        RequestHead head = target;
        target = null;
        return head;
    }

    /**
     * Writes the end of a sound request. The head then advances over it.
     *
     * @param websocketKey what the handshake of a tunnel is to say, in Base64; not read for other requests
     */
    public void complete(boolean endStream, byte[] websocketKey) {
        endPseudoFields();
        if (!cookies.isEmpty()) {
            int valueLength = cookies.length() - COOKIE.length;
            cookieLine.view(cookies.add(CRLF).bytes(), 0, COOKIE_NAME.length, valueLength, COOKIE_TRAITS);
            if (cookieNeverIndexed) {
                cookieLine.markNeverIndexed();
            }
            target.append(cookieLine);
        }
        if (tunnel()) {
            feed(UPGRADE);
            feed(protocol);
            feed(CRLF);
            feed(WEBSOCKET_KEY);
            feed(websocketKey);
            feed(CRLF);
        } else if (!endStream && !hasLength) {
            feed(CHUNKED);
        }
        feed(CRLF);
    }

    private void feed(Text text) {
        target.feed(text.bytes(), 0, text.length());
    }

    private void feed(byte[] text) {
        target.feed(text, 0, text.length);
    }
}
