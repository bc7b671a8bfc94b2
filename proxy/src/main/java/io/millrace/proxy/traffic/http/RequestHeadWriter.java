package io.millrace.proxy.traffic.http;

import io.millrace.proxy.config.ForwardedConfig;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.netty.buffer.ByteBuf;

/**
 * The head of a request as an endpoint gets it: the client's own bytes, without what concerned the client's connection only,
 * and with what the proxy has to say.
 *
 * <p>Spec: RFC 9110 section 7.6, RFC 9112 section 3.2.
 */
final class RequestHeadWriter {

    private static final byte[] VERSION = FieldLines.ascii(" HTTP/1.1\r\n");
    private static final byte[] HOST = FieldLines.ascii("Host: ");
    private static final byte[] FORWARDED_FOR = FieldLines.ascii("X-Forwarded-For: ");
    private static final byte[] FORWARDED_PROTO_HTTP = FieldLines.ascii("X-Forwarded-Proto: http\r\n");
    private static final byte[] FORWARDED_PROTO_HTTPS = FieldLines.ascii("X-Forwarded-Proto: https\r\n");
    private static final byte[] FORWARDED_HOST = FieldLines.ascii("X-Forwarded-Host: ");
    private static final byte[] REQUEST_ID = FieldLines.ascii("X-Request-Id: ");
    private static final byte[] LIST_SEPARATOR = FieldLines.ascii(", ");

    /** The longest that the fixed parts of what the proxy adds can be. */
    private static final int FIXED_ADDITIONS = 320 + Trace.FIELD_BYTES;

    private RequestHeadWriter() {}

    /** How many bytes {@link #write} writes at most. */
    static int bound(RequestHead head, Client client, byte[] endpointAddress) {
        return 2 * head.length()
                + head.requestTargetEnd()
                - head.requestTargetStart()
                + client.addressText().length
                + client.certificateLines().length
                + endpointAddress.length
                + FIXED_ADDITIONS;
    }

    /**
     * Writes the head.
     *
     * @param trusted whether the client's own forwarded fields are believed
     * @param endpointAddress host and port of the endpoint as text, the Host of a request that has none
     * @param marks of the request; its id where it has none
     */
    static void write(
            ByteBuf out,
            RequestHead head,
            ForwardedPolicy policy,
            boolean trusted,
            Client client,
            byte[] endpointAddress,
            Marks marks) {
        byte[] certificateLines = client.certificateLines();
        long present = writeKeptFields(out, head, policy, trusted, certificateLines.length > 0, marks);
        if ((present & bit(FieldName.HOST)) == 0) {
            writeHost(out.writeBytes(HOST), head, endpointAddress);
        }
        if (head.framing() == BodyFraming.CHUNKED) {
            out.writeBytes(FieldLines.CHUNKED);
        }
        if (head.upgradeRequested()) {
            FieldLines.writeUpgrade(out, head);
        }
        ForwardedConfig config = policy.config();
        if (config.forwardedFor() && !head.suppressed(FieldName.X_FORWARDED_FOR)) {
            writeForwardedFor(out, head, trusted, client.addressText());
        }
        if (config.proto() && lacks(head, present, FieldName.X_FORWARDED_PROTO)) {
            boolean secure =
                    client.secure() || ((present & bit(FieldName.FORWARDED)) != 0 && ForwardedProto.isSecure(head));
            out.writeBytes(secure ? FORWARDED_PROTO_HTTPS : FORWARDED_PROTO_HTTP);
        }
        if (config.host() && lacks(head, present, FieldName.X_FORWARDED_HOST) && hasAuthority(head)) {
            writeHost(out.writeBytes(FORWARDED_HOST), head, endpointAddress);
        }
        if (config.requestId() && lacks(head, present, FieldName.X_REQUEST_ID)) {
            marks.id().write(out.writeBytes(REQUEST_ID));
            FieldLines.endLine(out);
        }
        if (!head.suppressed(FieldName.TRACEPARENT)) {
            marks.writeTrace(out);
        }
        if (certificateLines.length > 0) {
            writeCertificate(out, head, certificateLines);
        }
        FieldLines.endLine(out);
    }

    /** Writes the lines about the client's certificate, except those that a policy has set or removed. */
    private static void writeCertificate(ByteBuf out, RequestHead head, byte[] lines) {
        if (!head.suppressesAny()) {
            out.writeBytes(lines);
            return;
        }
        int start = 0;
        int colon = -1;
        for (int at = 0; at < lines.length; at++) {
            if (lines[at] == ':' && colon < start) {
                colon = at;
            } else if (lines[at] == '\n') {
                if (!head.suppressed(FieldName.of(lines, start, colon))) {
                    out.writeBytes(lines, start, at + 1 - start);
                }
                start = at + 1;
            }
        }
    }

    private static void writeRequestLine(ByteBuf out, RequestHead head) {
        FieldLines.writeRun(out, head, head.methodStart(), head.methodEnd());
        out.writeByte(' ');
        if (head.requestTargetPrefix() != 0) {
            out.writeByte(head.requestTargetPrefix());
        }
        out.writeBytes(
                head.requestTargetBytes(),
                head.requestTargetStart(),
                head.requestTargetEnd() - head.requestTargetStart());
        out.writeBytes(VERSION);
    }

    /**
     * Copies the request line and the fields that stay, in runs as long as possible; returns which names were among them, as bits.
     *
     * @param asked whether the client was asked for a certificate here, so that nobody else tells of it
     */
    private static long writeKeptFields(
            ByteBuf out, RequestHead head, ForwardedPolicy policy, boolean trusted, boolean asked, Marks marks) {
        long present = 0;
        int runStart = -1;
        int runEnd = -1;
        if (head.keepsRequestLine()) {
            runStart = head.methodStart();
            runEnd = head.targetEnd() + VERSION.length;
        } else {
            writeRequestLine(out, head);
        }
        for (int field = 0; field < head.fieldCount(); field++) {
            FieldName name = head.kind(field);
            if (head.dropped(field)
                    || name != FieldName.OTHER
                            && head.received(field)
                            && replaced(name, policy, trusted, asked, marks)) {
                continue;
            }
            present |= bit(name);
            int start = head.nameStart(field);
            if (start != runEnd) {
                FieldLines.writeRun(out, head, runStart, runEnd);
                runStart = start;
            }
            runEnd = head.lineEnd(field);
        }
        FieldLines.writeRun(out, head, runStart, runEnd);
        return present;
    }

    private static boolean replaced(
            FieldName name, ForwardedPolicy policy, boolean trusted, boolean asked, Marks marks) {
        return policy.replaces(name, trusted)
                || asked && ForwardedPolicy.tellsCertificate(name)
                || marks.replaces(name);
    }

    /** Whether the proxy has to generate a header: the request has none, and no policy removed it. */
    private static boolean lacks(RequestHead head, long present, FieldName name) {
        return (present & bit(name)) == 0 && !head.suppressed(name);
    }

    private static long bit(FieldName name) {
        return 1L << name.ordinal();
    }

    private static boolean hasAuthority(RequestHead head) {
        return head.authorityEnd() > head.authorityStart();
    }

    private static void writeHost(ByteBuf out, RequestHead head, byte[] endpointAddress) {
        if (hasAuthority(head)) {
            FieldLines.writeRun(out, head, head.authorityStart(), head.authorityEnd());
        } else {
            out.writeBytes(endpointAddress);
        }
        FieldLines.endLine(out);
    }

    private static void writeForwardedFor(ByteBuf out, RequestHead head, boolean trusted, byte[] clientAddress) {
        out.writeBytes(FORWARDED_FOR);
        if (trusted) {
            for (int field = 0; field < head.fieldCount(); field++) {
                if (head.kind(field) == FieldName.X_FORWARDED_FOR
                        && head.received(field)
                        && head.valueEnd(field) > head.valueStart(field)) {
                    FieldLines.writeValue(out, head, field);
                    out.writeBytes(LIST_SEPARATOR);
                }
            }
        }
        out.writeBytes(clientAddress);
        FieldLines.endLine(out);
    }
}
