package io.millrace.proxy.traffic.wire;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The head of one HTTP/1.1 or HTTP/1.0 request.
 *
 * <p>Everything but {@link #method()} and {@link #refusal()} is known once COMPLETE. In absolute-form the authority of the target wins over Host: the
 * received Host field is dropped, and what is forwarded has a Host field made of {@link #authorityStart()} to {@link #authorityEnd()}.
 *
 * <p>Errors: CONNECT is refused at its method, an asterisk with any method but OPTIONS at the end of the target (so the preface of HTTP/2 is, too).
 * A version whose major digit is not 1 is 505; HTTP/1.2 to HTTP/1.9 are 400: no such versions exist, and 505 speaks of major versions only.
 *
 * <p>Spec: RFC 9112 sections 2.2 and 3; RFC 9110 sections 7.2, 7.8 and 10.1.1. At most one empty line may come before the request line.
 */
public final class RequestHead extends Head {
    private static final byte[] CONTINUE = Octets.ascii("100-continue");
    private static final byte[] GRPC = Octets.ascii("application/grpc");

    private static final HeaderName CONTENT_TYPE = HeaderName.of("Content-Type");
    private static final HeaderName HOST = HeaderName.of("Host");
    private static final HeaderName CONTENT_LENGTH = HeaderName.of("Content-Length");
    private static final HeaderName EXPECT = HeaderName.of("Expect");
    private static final HeaderName AUTHORIZATION = HeaderName.of("Authorization");
    private static final byte[] NO_BYTES = {};
    private static final int RETAINED_TARGET_BYTES = 2048;

    private final RequestTarget target = new RequestTarget();

    private LinePart linePart;
    private int methodStart;
    private int methodEnd;
    private Method method;
    private int targetStart;
    private boolean inQuery;
    private int versionStart;

    private int hostStart;
    private int hostEnd;
    private int authorityEnd;
    private Map<BooleanSupplier, Boolean> decided;
    private boolean expectContinue;
    private boolean expectContinueEmpty;
    private boolean upgradeRequested;
    private boolean pathNeverIndexed;
    private boolean keepsGrpcMetadata;
    private long suppressed;
    private int rewrittenHost;
    private byte[] rewritten = NO_BYTES;
    private int rewrittenPathEnd;

    /** The length of the target in {@code rewritten}; 0 if the received one is forwarded. */
    private int rewrittenEnd;

    public RequestHead(HeadRules rules) {
        super(rules);
        resetStartLine();
    }

    private RequestHead(RequestHead model) {
        super(model);
    }

    /** A copy of this COMPLETE head, with its edits, that belongs to no pool. */
    public RequestHead copy() {
        RequestHead copy = new RequestHead(this);
        copy.copyRequest(this);
        return copy;
    }

    /** The results of route conditions that change over time. A later lookup must find the same route. */
    public Map<BooleanSupplier, Boolean> decided() {
        if (decided == null) {
            decided = new HashMap<>(2);
        }
        return decided;
    }

    /** Makes this head equal to a COMPLETE one, with its edits. */
    public void copyRequest(RequestHead other) {
        copyFrom(other);
        methodStart = other.methodStart;
        methodEnd = other.methodEnd;
        method = other.method;
        targetStart = other.targetStart;
        versionStart = other.versionStart;
        target.read(bytes(), targetStart, targetEnd());
        hostStart = other.hostStart;
        hostEnd = other.hostEnd;
        authorityEnd = other.authorityEnd;
        expectContinue = other.expectContinue;
        expectContinueEmpty = other.expectContinueEmpty;
        upgradeRequested = other.upgradeRequested;
        pathNeverIndexed = other.pathNeverIndexed;
        keepsGrpcMetadata = other.keepsGrpcMetadata;
        suppressed = other.suppressed;
        decided = other.decided;
        rewrittenHost = other.rewrittenHost;
        if (other.rewrittenEnd != 0) {
            rewriteTarget(other.rewritten, other.rewrittenPathEnd, other.rewrittenEnd);
        }
    }

    /** As {@link #neverIndexed(int)}, for {@code :path}. */
    public boolean pathNeverIndexed() {
        return pathNeverIndexed;
    }

    public void pathNeverIndexed(boolean marked) {
        pathNeverIndexed = marked;
    }

    /** Offset of the method: 0, or 2 after an empty line. */
    public int methodStart() {
        return methodStart;
    }

    public int methodEnd() {
        return methodEnd;
    }

    /** The method; null before it has been read. */
    public Method method() {
        return method;
    }

    /** The form of the target as received. */
    public TargetForm targetForm() {
        return target.form();
    }

    /** Offset of the target as received. */
    public int targetStart() {
        return targetStart;
    }

    public int targetEnd() {
        return versionStart - 1;
    }

    /** Offset of the path; an empty one in absolute-form without a path; {@code *} in asterisk-form. */
    public int pathStart() {
        return target.pathStart();
    }

    /** End of the path, before the question mark. */
    public int pathEnd() {
        return target.pathEnd();
    }

    /** Whether the received target has a path that starts with a slash. */
    public boolean hasPath() {
        return pathEnd() > pathStart() && bytes()[pathStart()] == '/';
    }

    /** Whether the request line can be forwarded as it was received. */
    public boolean keepsRequestLine() {
        return rewrittenEnd == 0 && target.form() != TargetForm.ABSOLUTE && minorVersion() == 1;
    }

    /** The array that holds the target to forward. */
    public byte[] requestTargetBytes() {
        return rewrittenEnd == 0 ? bytes() : rewritten;
    }

    /** Offset in {@link #requestTargetBytes} of the path with its query, which goes to the origin behind {@link #requestTargetPrefix()}. */
    public int requestTargetStart() {
        return rewrittenEnd == 0 ? target.pathStart() : 0;
    }

    public int requestTargetEnd() {
        return rewrittenEnd == 0 ? targetEnd() : rewrittenEnd;
    }

    /** Offset in {@link #requestTargetBytes} after the path. */
    public int requestPathEnd() {
        return rewrittenEnd == 0 ? pathEnd() : rewrittenPathEnd;
    }

    /** The path to forward, with its escapes and without the query. */
    public String forwardedPath() {
        int end = requestPathEnd();
        return new String(
                requestTargetBytes(), requestTargetStart(), end - requestTargetStart(), StandardCharsets.US_ASCII);
    }

    /** Forwards the origin-form target {@code text[0, end)} in place of the received one, which stays readable. */
    public void rewriteTarget(byte[] text, int pathEnd, int end) {
        if (rewritten.length < end) {
            rewritten = new byte[Math.max(end, 2 * rewritten.length)];
        }
        System.arraycopy(text, 0, rewritten, 0, end);
        rewrittenPathEnd = pathEnd;
        rewrittenEnd = end;
    }

    /** Whether the text is a host with an optional port. */
    public static boolean isAuthority(byte[] text) {
        return Authority.hostEndOrMinusOne(text, 0, text.length) > 0;
    }

    /** Forwards {@code text[0, end)} as Host, if it is a host with an optional port. The received host stays readable. */
    public void rewriteHost(byte[] text, int end) {
        if (Authority.hostEndOrMinusOne(text, 0, end) < 0) {
            return;
        }
        int old = find(HOST);
        if (old != NONE) {
            drop(old);
        }
        add(HOST, text, 0, end);
        rewrittenHost = fieldCount() - 1;
    }

    /** Offset of the host and port to forward; an empty range if there is none. */
    public int forwardedAuthorityStart() {
        return rewrittenHost == NONE ? hostStart : valueStart(rewrittenHost);
    }

    public int forwardedAuthorityEnd() {
        return rewrittenHost == NONE ? authorityEnd : valueEnd(rewrittenHost);
    }

    /**
     * The byte to be sent in front of the path and query: {@code /} or {@code *} for an absolute-form without a path, else 0 for none.
     *
     * <p>Spec: RFC 9112 sections 3.2.1 and 3.2.4; the asterisk is for OPTIONS without a query.
     */
    public byte requestTargetPrefix() {
        if (target.form() != TargetForm.ABSOLUTE || target.pathStart() < target.pathEnd() || rewrittenEnd != 0) {
            return 0;
        }
        boolean server = method == Method.OPTIONS && target.pathStart() == targetEnd();
        return (byte) (server ? '*' : '/');
    }

    /** Offset of the host without its port, an IPv6 literal with its brackets; an empty one when the request names none. */
    public int hostStart() {
        return hostStart;
    }

    public int hostEnd() {
        return hostEnd;
    }

    /** Offset of the host with its port as received: the value of the Host field to forward. */
    public int authorityStart() {
        return hostStart;
    }

    public int authorityEnd() {
        return authorityEnd;
    }

    /** How the end of the body is found. */
    public BodyFraming framing() {
        if (meaning().chunked()) {
            return BodyFraming.CHUNKED;
        }
        return contentLength() >= 0 ? BodyFraming.LENGTH : BodyFraming.NONE;
    }

    /** Forwards a chunked body, which has been read whole, with a Content-Length. */
    public void replaceChunked(long length) {
        meaning().replaceChunked(length);
        add(CONTENT_LENGTH, Long.toString(length));
    }

    /** Forwards a request whose chunked body has turned out to be empty as one without a body. */
    public void dropChunked() {
        meaning().replaceChunked(-1);
    }

    /** The proxy has sent 100 (Continue) itself, so the backend is not asked for one. */
    public void dropExpect() {
        expectContinue = false;
        int field = find(EXPECT);
        if (field != NONE && !signsExpect()) {
            drop(field);
        }
    }

    /** An S3 signature lists its headers, and Host follows Expect there. */
    private boolean signsExpect() {
        return list(AUTHORIZATION).contains("expect;");
    }

    /** Whether the client may wait for 100 (Continue) before it sends the body; never without a body or in HTTP/1.0. */
    public boolean expectContinue() {
        return expectContinue;
    }

    /** Whether the client expects 100 (Continue) for a Content-Length of 0. */
    public boolean expectContinueEmpty() {
        return expectContinueEmpty;
    }

    /**
     * Whether the client asks for another protocol that the proxy would tunnel: HTTP/1.1, one Upgrade field with nothing of HTTP/2 in it. That field
     * is dropped like every other about the connection; who forwards the request writes it anew beside the Connection field that belongs to it.
     */
    public boolean upgradeRequested() {
        return upgradeRequested;
    }

    /** Whether the client wants the connection kept after the answer. */
    public boolean keepAlive() {
        return meaning().persistent();
    }

    /** A policy has set or removed this header, so the proxy must not generate it as well. */
    public void suppress(FieldName name) {
        if (name != FieldName.OTHER) {
            suppressed |= 1L << name.ordinal();
        }
    }

    public boolean suppressesAny() {
        return suppressed != 0;
    }

    public boolean suppressed(FieldName name) {
        return (suppressed & 1L << name.ordinal()) != 0;
    }

    // ---- the request line

    @Override
    void resetStartLine() {
        decided = null;
        linePart = LinePart.START;
        methodStart = 0;
        methodEnd = 0;
        method = null;
        targetStart = 0;
        inQuery = false;
        versionStart = 0;
        hostStart = 0;
        hostEnd = 0;
        authorityEnd = 0;
        expectContinue = false;
        expectContinueEmpty = false;
        upgradeRequested = false;
        pathNeverIndexed = false;
        keepsGrpcMetadata = false;
        suppressed = 0;
        rewrittenHost = NONE;
        rewrittenEnd = 0;
        if (rewritten.length > RETAINED_TARGET_BYTES) {
            rewritten = NO_BYTES;
        }
    }

    @Override
    int startLine(byte[] b, int from, int end) {
        return switch (linePart) {
            case START -> start(b, from, end);
            case EMPTY_LINE_FEED -> emptyLineFeed(b, from);
            case METHOD -> method(b, from, end);
            case TARGET -> target(b, from, end);
            case ESCAPE_HIGH, ESCAPE_LOW -> escape(b, from);
            case VERSION -> version(b, from);
            case LINE_FEED -> lineFeed(b, from);
        };
    }

    private int start(byte[] b, int from, int end) {
        if (b[from] == Octets.CR) {
            linePart = LinePart.EMPTY_LINE_FEED;
            return from + 1;
        }
        linePart = LinePart.METHOD;
        return method(b, from, end);
    }

    private int emptyLineFeed(byte[] b, int from) {
        if (b[from] != Octets.LF) {
            return refuseAt(from, Refusal.BARE_LINE_BREAK);
        }
        methodStart = from + 1;
        linePart = LinePart.METHOD;
        return from + 1;
    }

    private int method(byte[] b, int from, int end) {
        int p = from;
        while (p < end && Octets.token(b[p])) {
            p++;
        }
        if (p == end) {
            return end;
        }
        if (b[p] != Octets.SP || p == methodStart) {
            return refuseOctet(p, Refusal.BAD_METHOD);
        }
        methodEnd = p;
        method = Method.of(b, methodStart, p);
        if (method == Method.CONNECT) {
            return refuseAt(p, Refusal.CONNECT_METHOD);
        }
        targetStart = p + 1;
        linePart = LinePart.TARGET;
        return targetStart < end ? target(b, targetStart, end) : end;
    }

    private int target(byte[] b, int from, int end) {
        int limit = (int) Math.min(end, (long) targetStart + rules().maxTargetBytes());
        int p = Octets.targetEnd(b, from, limit);
        if (p == end) {
            noteQuery(b, from, p);
            return end;
        }
        if (b[p] == Octets.SP) {
            return endTarget(b, p, end);
        }
        boolean allowed = b[p] == '%' || Octets.target(b[p]);
        if (p == limit && allowed) {
            return refuseAt(p, Refusal.TARGET_TOO_LARGE);
        }
        if (b[p] != '%') {
            return refuseOctet(p, Refusal.BAD_TARGET);
        }
        noteQuery(b, from, p);
        if (!inQuery) {
            linePart = LinePart.ESCAPE_HIGH;
        }
        return p + 1;
    }

    /** Percent-encoding is checked only before the query: routes read the path, and browsers send a lone % in the query. */
    private void noteQuery(byte[] b, int from, int to) {
        for (int p = from; p < to && !inQuery; p++) {
            inQuery = b[p] == '?';
        }
    }

    private int escape(byte[] b, int from) {
        if (Octets.hexOrMinusOne(b[from]) < 0) {
            return refuseOctet(from, Refusal.BAD_TARGET);
        }
        if (from - targetStart >= rules().maxTargetBytes()) {
            return refuseAt(from, Refusal.TARGET_TOO_LARGE);
        }
        linePart = linePart == LinePart.ESCAPE_HIGH ? LinePart.ESCAPE_LOW : LinePart.TARGET;
        return from + 1;
    }

    private int endTarget(byte[] b, int space, int end) {
        boolean sound = target.read(b, targetStart, space);
        if (!sound || target.form() == TargetForm.ASTERISK && method != Method.OPTIONS) {
            return refuseAt(space, Refusal.BAD_TARGET);
        }
        versionStart = space + 1;
        linePart = LinePart.VERSION;
        int versionEnd = versionStart + Version.LENGTH;
        // In one go, as nearly every request allows; what is wrong is found byte by byte.
        return versionEnd < end && Version.known(b, versionStart) ? version(b, versionEnd) : versionStart;
    }

    private int version(byte[] b, int from) {
        int index = from - versionStart;
        if (index < Version.LENGTH) {
            return Version.matches(index, b[from]) ? from + 1 : refuseOctet(from, Refusal.BAD_VERSION);
        }
        if (b[from] != Octets.CR) {
            return refuseOctet(from, Refusal.BAD_VERSION);
        }
        Refusal why = Version.judge(b, versionStart);
        if (why != null) {
            return refuseAt(from, why);
        }
        linePart = LinePart.LINE_FEED;
        return from + 1;
    }

    private int lineFeed(byte[] b, int from) {
        if (b[from] != Octets.LF) {
            return refuseAt(from, Refusal.BARE_LINE_BREAK);
        }
        startLineRead(Version.minor(b, versionStart));
        return from + 1;
    }

    // ---- the meaning of the fields

    @Override
    Refusal judgeMeaning() {
        Refusal why = meaning().read();
        if (why == null) {
            why = judgeFields();
        }
        if (why == null) {
            judgeUpgrade();
        }
        return why;
    }

    private Refusal judgeFields() {
        int host = NONE;
        int expect = NONE;
        Refusal why = null;
        keepsGrpcMetadata = oddNames() && rules().underscoreNames() == HeadRules.UnderscoreNames.AUTO && claimsGrpc();
        for (int i = 0; i < fieldCount() && why == null; i++) {
            if (kind(i) == FieldName.OTHER) {
                why = oddNames() ? judgeName(i) : null;
                continue;
            }
            switch (kind(i)) {
                case HOST -> {
                    why = host == NONE ? null : Refusal.SEVERAL_HOSTS;
                    host = i;
                }
                case EXPECT -> {
                    if (valueStart(i) == valueEnd(i)) {
                        drop(i);
                    } else {
                        why = judgeExpect(i, expect == NONE);
                        expect = i;
                    }
                }
                default -> {}
            }
        }
        return why == null ? judgeHost(host) : why;
    }

    private Refusal judgeHost(int field) {
        if (field == NONE) {
            takeAuthority();
            return minorVersion() == 0 ? null : Refusal.NO_HOST;
        }
        int start = valueStart(field);
        int end = valueEnd(field);
        int colon = start == end ? end : Authority.hostEndOrMinusOne(bytes(), start, end);
        boolean emptyBesideAuthority = start == end && target.form() == TargetForm.ABSOLUTE;
        if (colon < 0 || emptyBesideAuthority || (rules().strictHost() && differsFromTarget(start, end))) {
            return Refusal.BAD_HOST;
        }
        hostStart = start;
        hostEnd = colon;
        authorityEnd = end;
        if (takeAuthority()) {
            drop(field);
        }
        return null;
    }

    private boolean differsFromTarget(int start, int end) {
        return target.form() == TargetForm.ABSOLUTE
                && !Octets.sameAnyCase(bytes(), start, end, target.authorityStart(), target.pathStart());
    }

    private boolean takeAuthority() {
        if (target.form() != TargetForm.ABSOLUTE) {
            return false;
        }
        hostStart = target.authorityStart();
        hostEnd = target.hostEnd();
        authorityEnd = target.pathStart();
        return true;
    }

    private Refusal judgeExpect(int field, boolean first) {
        boolean known = Octets.equalAnyCase(CONTINUE, bytes(), valueStart(field), valueEnd(field));
        if (minorVersion() == 1 && (!known || !first)) {
            return Refusal.UNKNOWN_EXPECTATION;
        }
        expectContinue = minorVersion() == 1 && hasBody();
        expectContinueEmpty = minorVersion() == 1 && contentLength() == 0;
        if (!expectContinue && !(expectContinueEmpty && signsExpect())) {
            drop(field);
        }
        return null;
    }

    private Refusal judgeName(int field) {
        if (rules().underscoreNames() == HeadRules.UnderscoreNames.REFUSE && hasUnderscore(field)) {
            return Refusal.UNDERSCORE_IN_NAME;
        }
        if (nameFaultOrNull(field) != null) {
            drop(field);
        }
        return null;
    }

    private boolean claimsGrpc() {
        int type = method == Method.POST ? find(CONTENT_TYPE) : NONE;
        return type != NONE && Octets.startsAnyCase(GRPC, bytes(), valueStart(type), valueEnd(type));
    }

    /** Whether some header may be {@link #isGrpcOnly}. */
    public boolean keepsGrpcMetadata() {
        return keepsGrpcMetadata;
    }

    /** Whether a header is kept only because the request claims to be gRPC. Any can, so only an HTTP/2 backend may get it. */
    public boolean isGrpcOnly(int field) {
        return keepsGrpcMetadata
                && received(field)
                && !dropped(field)
                && hasUnderscore(field)
                && !HeaderFamilies.isObjectMetadata(bytes(), nameStart(field), nameEnd(field));
    }

    /** Treats the request as any other from now on. */
    public void dropGrpcMetadata() {
        for (int field = 0; field < fieldCount(); field++) {
            if (isGrpcOnly(field)) {
                drop(field);
            }
        }
        keepsGrpcMetadata = false;
    }

    private boolean hasUnderscore(int field) {
        return Octets.indexOf('_', bytes(), nameStart(field), nameEnd(field)) < nameEnd(field);
    }

    /** Why the name of a header keeps it from being forwarded. */
    public DropReason nameFaultOrNull(int field) {
        int from = nameStart(field);
        int to = nameEnd(field);
        boolean odd = false;
        for (int p = from; p < to; p++) {
            odd |= Octets.odd(bytes()[p]);
        }
        if (!odd) {
            return null;
        }
        if (FieldName.alias(bytes(), from, to) || HeaderFamilies.resemblesProxyReport(bytes(), from, to)) {
            return DropReason.ALIAS;
        }
        boolean allowed = switch (rules().underscoreNames()) {
            case ALLOW -> true;
            case AUTO -> keepsGrpcMetadata || HeaderFamilies.isObjectMetadata(bytes(), from, to);
            case DROP, REFUSE -> false;
        };
        return allowed || !hasUnderscore(field) ? null : DropReason.UNDERSCORE_NAMES;
    }

    private void judgeUpgrade() {
        if (!connectionUpgrade() || minorVersion() == 0) {
            return;
        }
        int field = NONE;
        for (int i = 0; i < fieldCount(); i++) {
            if (kind(i) == FieldName.UPGRADE) {
                if (field != NONE) {
                    return;
                }
                field = i;
            }
        }
        upgradeRequested = field != NONE && Protocols.tunnelled(bytes(), valueStart(field), valueEnd(field));
    }

    public boolean hasBody() {
        return meaning().chunked() || contentLength() > 0;
    }

    /** The piece of the request line that the next byte belongs to. */
    private enum LinePart {
        START,
        EMPTY_LINE_FEED,
        METHOD,
        TARGET,
        ESCAPE_HIGH,
        ESCAPE_LOW,
        VERSION,
        LINE_FEED
    }
}
