package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.client.Client;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the access log knows of a tunnel's request, as named texts that do not depend on the log's format. Headers have their own
 * names, and all other names begin with a colon. The names are part of the upgrade protocol.
 */
@NullMarked
public final class LoggedRequest {

    private static final List<String> REQUEST_LINE = List.of(":method", ":target", ":host");
    private static final String PATH_BYTES = ":path-bytes";
    private static final String REAL_CLIENT = ":real-client";
    private static final String SCHEME = ":scheme";
    private static final String USER = ":user";
    private static final String DROPPED_HEADERS = ":dropped-headers";
    private static final String POLICIES = ":policies";
    private static final String OWN_REQUEST_ID = ":own-request-id";
    private static final String KEPT_REQUEST_ID = ":kept-request-id";
    private static final String TRACEPARENT = ":traceparent";
    private static final int HEX_DIGITS = 2 * Long.BYTES;

    private LoggedRequest() {}

    /** The texts of a record that was gathered for {@code format}. */
    public static Map<String, String> of(AccessRecord record, LineFormat format) {
        Map<String, String> texts = new LinkedHashMap<>();
        List<String> names = slotNames(format);
        for (int slot = 0; slot < names.size(); slot++) {
            if (record.has(slot)) {
                int start = record.start(slot);
                texts.put(
                        names.get(slot),
                        new String(record.text(), start, record.end(slot) - start, StandardCharsets.ISO_8859_1));
            }
        }
        texts.put(PATH_BYTES, Integer.toString(record.pathEnd - record.start(AccessRecord.TARGET)));
        texts.put(REAL_CLIENT, text(record.realClient.addressText()));
        if (record.schemeOrNull != null) {
            texts.put(SCHEME, record.schemeOrNull.word());
        }
        if (record.userOrNull != null) {
            texts.put(USER, record.userOrNull);
        }
        if (!record.policies.isEmpty()) {
            texts.put(POLICIES, String.join(",", record.policies));
        }
        if (record.droppedHeadersOrNull != null) {
            texts.put(DROPPED_HEADERS, record.droppedHeadersOrNull);
        }
        if (record.ownRequestId) {
            HexFormat hex = HexFormat.of();
            texts.put(OWN_REQUEST_ID, hex.toHexDigits(record.requestIdHigh) + hex.toHexDigits(record.requestIdLow));
        }
        if (record.theirRequestId) {
            texts.put(KEPT_REQUEST_ID, "");
        }
        if (record.traceparentOrNull != null) {
            texts.put(TRACEPARENT, text(record.traceparentOrNull));
        }
        return texts;
    }

    /** Fills a record that has just begun. What {@code format} shows and the earlier format did not stays missing. */
    public static void restore(Map<String, String> texts, AccessRecord record, LineFormat format) {
        List<String> names = slotNames(format);
        record.makeRoom(names.size());
        for (String name : names) {
            byte[] value = bytes(texts.getOrDefault(name, ""));
            record.keep(value, 0, value.length);
        }
        record.pathEnd = record.start(AccessRecord.TARGET) + Integer.parseInt(texts.getOrDefault(PATH_BYTES, "0"));
        InetAddress real = realClient(texts);
        if (real != null) {
            record.realClient(Client.of(new InetSocketAddress(real, 0), record.client.localAddress()));
        }
        if (texts.containsKey(SCHEME)) {
            record.scheme(Scheme.of(Scheme.HTTPS.word().equals(texts.get(SCHEME))));
        }
        record.user(texts.get(USER));
        record.droppedHeadersOrNull = texts.get(DROPPED_HEADERS);
        if (texts.containsKey(POLICIES)) {
            record.policy(texts.get(POLICIES));
        }
        String id = texts.get(OWN_REQUEST_ID);
        if (id != null) {
            record.requestId(
                    HexFormat.fromHexDigitsToLong(id, 0, HEX_DIGITS),
                    HexFormat.fromHexDigitsToLong(id, HEX_DIGITS, 2 * HEX_DIGITS));
        }
        record.theirRequestId = texts.containsKey(KEPT_REQUEST_ID);
        String traceparent = texts.get(TRACEPARENT);
        if (traceparent != null) {
            record.traceparent(bytes(traceparent));
        }
    }

    /** Null without an access log. It is the proxy's own address if the format did not show the real client. */
    public static @Nullable InetAddress realClient(Map<String, String> texts) {
        return IpLiteral.parseOrNull(texts.getOrDefault(REAL_CLIENT, ""));
    }

    private static List<String> slotNames(LineFormat format) {
        List<String> names = new ArrayList<>(REQUEST_LINE);
        for (byte[] header : format.fieldNames()) {
            names.add(text(header));
        }
        return names;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
