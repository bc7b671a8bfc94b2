package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.config.value.LogPart;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeaderFamilies;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A {@link ValueTemplate} that is ready to be filled in without allocation, except for backend headers. Immutable.
 *
 * <p>Variables show the request as it was before rewrites and header edits. A missing value is empty.
 */
@NullMarked
public final class Template {

    private static final HeaderName REQUEST_ID = HeaderName.of("X-Request-Id");
    private static final HeaderName TRACEPARENT = HeaderName.of("traceparent");

    /** What the head and the client hold; all other variables come from the request's log record. */
    private static final Set<LogField> WITHOUT_RECORD = EnumSet.of(
            LogField.CLIENT,
            LogField.REAL_CLIENT,
            LogField.LISTENER,
            LogField.LISTENER_PORT,
            LogField.SCHEME,
            LogField.METHOD,
            LogField.HOST,
            LogField.HOST_LOWER,
            LogField.PATH,
            LogField.QUERY,
            LogField.QUERY_SUFFIX,
            LogField.TARGET);

    private interface Part {
        void write(Request request, TextBuffer out);
    }

    private final Part[] parts;
    private final boolean usesBackendHeaders;

    private Template(ValueTemplate template, Part[] parts) {
        this.usesBackendHeaders = template.usesBackendHeaders();
        this.parts = parts;
    }

    /** A template whose variables are all escaped in one way. */
    public static Template of(ValueTemplate template, String listener, Escaping escaping) {
        return new Template(
                template,
                template.parts().stream()
                        .map(part -> part(part, listener, escaping))
                        .toArray(Part[]::new));
    }

    /** A template for a URL, whose variables are escaped for the part of the URL that they are in. */
    public static Template ofUrl(ValueTemplate template, String listener) {
        List<Part> parts = new ArrayList<>();
        boolean inQuery = false;
        for (LogPart part : template.parts()) {
            inQuery |= part instanceof LogPart.Literal literal && literal.text().contains("?");
            boolean urlText = part instanceof LogPart.Known known
                    && Set.of(LogField.PATH, LogField.TARGET).contains(known.field());
            boolean query = part instanceof LogPart.Known known
                    && Set.of(LogField.QUERY, LogField.QUERY_SUFFIX).contains(known.field());
            Escaping escaping = inQuery ? Escaping.QUERY_VALUE : urlText ? Escaping.URL : Escaping.PATH_VALUE;
            parts.add(part(part, listener, query ? Escaping.URL : escaping));
        }
        return new Template(template, parts.toArray(Part[]::new));
    }

    /** Whether requests need a log record for this template, even if the listener has no access log. */
    public static boolean needsRecord(ValueTemplate template) {
        return template.parts().stream()
                .anyMatch(part -> part instanceof LogPart.Known known && !WITHOUT_RECORD.contains(known.field()));
    }

    /** Fills in the template. The result is valid until the worker's buffer is used again. */
    public TextBuffer render(Request request) {
        if (usesBackendHeaders && request.hasHead()) {
            // First, because the listener's edits use the same buffer.
            request.backendHead();
        }
        TextBuffer out = TextBuffer.of(request.worker());
        for (Part part : parts) {
            part.write(request, out);
        }
        return out;
    }

    private static Part part(LogPart part, String listener, Escaping escaping) {
        if (part instanceof LogPart.Literal literal) {
            return literal(literal.text());
        }
        if (part instanceof LogPart.RequestField header) {
            HeaderName name = HeaderName.of(header.name());
            byte[] text = header.name().getBytes(StandardCharsets.ISO_8859_1);
            // What a match ignores must not be passed on, or it would get past a route that refuses it.
            boolean proxyReport = HeaderFamilies.isProxyReport(text, 0, text.length);
            return (request, out) -> {
                if (!proxyReport || !request.bypassesProxies()) {
                    writeHeader(name, request, escaping, out);
                }
            };
        }
        if (part instanceof LogPart.BackendHeader header) {
            HeaderName name = HeaderName.of(header.name());
            return (request, out) -> {
                int field = request.hasHead() ? request.backendHead().find(name) : -1;
                if (field >= 0) {
                    escaping.write(request.backendHead().value(field), out);
                }
            };
        }
        if (part instanceof LogPart.Claim claim) {
            return (request, out) -> escaping.write(Objects.requireNonNullElse(request.claim(claim.name()), ""), out);
        }
        LogField field = ((LogPart.Known) part).field();
        return switch (field) {
            case LISTENER -> literal(listener);
            case LISTENER_PORT -> (request, out) -> writePort(request.client().listenerPort(), out);
            case SCHEME -> (request, out) -> out.add(request.scheme().word());
            case CLIENT -> (request, out) -> writeAddress(request.client(), out);
            case REAL_CLIENT -> (request, out) -> writeAddress(request.realClient(), out);
            case METHOD, HOST, PATH, TARGET, QUERY, QUERY_SUFFIX ->
                (request, out) -> writeText(field, request, escaping, out);
            case HOST_LOWER -> (request, out) -> writeLowerCaseHost(request, escaping, out);
            case REQUEST ->
                (request, out) -> {
                    writeText(LogField.METHOD, request, escaping, out);
                    out.add(' ');
                    writeText(LogField.TARGET, request, escaping, out);
                    out.add(' ');
                    writeRecorded(LogField.PROTOCOL, request, escaping, out);
                };
            case REQUEST_ID, TRACEPARENT ->
                (request, out) -> {
                    if (!writeRecorded(field, request, escaping, out)) {
                        writeHeader(field == LogField.REQUEST_ID ? REQUEST_ID : TRACEPARENT, request, escaping, out);
                    }
                };
            default -> (request, out) -> writeRecorded(field, request, escaping, out);
        };
    }

    private static Part literal(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return (request, out) -> out.add(bytes, 0, bytes.length);
    }

    private static void writeAddress(Client client, TextBuffer out) {
        out.add(client.addressText(), 0, client.addressText().length);
    }

    /** Writes nothing for 0, which stands for no port. */
    private static void writePort(int port, TextBuffer out) {
        if (port > 0) {
            writePort(port / 10, out);
            out.add('0' + port % 10);
        }
    }

    private static void writeHeader(HeaderName name, Request request, Escaping escaping, TextBuffer out) {
        int field = request.findUnedited(name);
        if (field >= 0) {
            RequestHead head = request.head();
            escaping.write(head.bytes(), head.valueStart(field), head.valueEnd(field), out);
        }
    }

    /** A path always starts with a slash, so that it cannot become part of a host that stands before it. */
    private static void writeText(LogField field, Request request, Escaping escaping, TextBuffer out) {
        if (!request.hasHead()) {
            return;
        }
        RequestHead head = request.head();
        if (field == LogField.METHOD) {
            escaping.write(head.bytes(), head.methodStart(), head.methodEnd(), out);
        } else if (field == LogField.QUERY || field == LogField.QUERY_SUFFIX) {
            if (head.targetEnd() > head.pathEnd() + 1) {
                escaping.write(head.bytes(), head.pathEnd() + (field == LogField.QUERY ? 1 : 0), head.targetEnd(), out);
            }
        } else if (field == LogField.HOST && head.hostEnd() > head.hostStart()) {
            escaping.write(head.bytes(), head.hostStart(), head.hostEnd(), out);
        } else if (field == LogField.HOST) {
            // HTTP/1.0 may have no Host; the address that the client connected to stands in.
            String address = IpLiteral.textWithPort(request.client().localAddress());
            out.add(address.substring(0, address.lastIndexOf(':')));
        } else {
            if (head.hasPath()) {
                escaping.write(head.bytes(), head.pathStart(), head.pathEnd(), out);
            } else {
                out.add('/');
            }
            if (field == LogField.TARGET) {
                escaping.write(head.bytes(), head.pathEnd(), head.targetEnd(), out);
            }
        }
    }

    private static void writeLowerCaseHost(Request request, Escaping escaping, TextBuffer out) {
        int start = out.length();
        RequestHead head = request.hasHead() ? request.head() : null;
        if (head != null && head.hostEnd() > head.hostStart() + 1 && head.bytes()[head.hostEnd() - 1] == '.') {
            escaping.write(head.bytes(), head.hostStart(), head.hostEnd() - 1, out);
        } else {
            writeText(LogField.HOST, request, escaping, out);
        }
        byte[] written = out.bytes();
        for (int i = start; i < out.length(); i++) {
            if (written[i] >= 'A' && written[i] <= 'Z') {
                written[i] |= 0x20;
            }
        }
    }

    /** Returns whether there was a value. */
    private static boolean writeRecorded(LogField field, Request request, Escaping escaping, TextBuffer out) {
        AccessRecord record = request.logRecord();
        if (record == null) {
            return false;
        }
        int length = out.variables().write(field, record, request.worker().nowNanos());
        escaping.write(out.variables().bytes(), 0, length, out);
        return length > 0;
    }
}
