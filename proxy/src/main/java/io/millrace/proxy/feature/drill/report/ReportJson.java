package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.config.value.JsonMappers;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** The JSON form of stored reports and of the messages between nodes. Members that a later release adds are ignored. */
@NullMarked
final class ReportJson {
    /** The largest stored report, and the largest message once it is decompressed. */
    static final int MAX_BYTES = 4 << 20;

    private static final ObjectMapper MAPPER = JsonMappers.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .build();

    private ReportJson() {}

    static byte[] write(Object value) {
        return MAPPER.writeValueAsBytes(value);
    }

    static JsonNode tree(byte[] json) {
        return MAPPER.readTree(json);
    }

    static <T> T read(JsonNode json, Class<T> type) throws IOException {
        for (String holder : List.of("", "/report", "/recording")) {
            addIfMissing(json.at(holder), "failedNodes");
            addIfMissing(json.at(holder + "/chart"), "nodes");
            addNullIfMissing(json.at(holder), "cache");
            addNullIfMissing(json.at(holder + "/requests"), "cache");
            json.at(holder + "/zones").forEach(zone -> addNullIfMissing(zone, "capacityLearned"));
        }
        T value = MAPPER.treeToValue(json, type);
        if (value == null) {
            throw new IOException("no content");
        }
        return value;
    }

    /** Every member is required, but releases that could not fail a node did not write these lists. */
    private static void addIfMissing(JsonNode holder, String list) {
        if (holder instanceof ObjectNode object && !object.has(list)) {
            object.putArray(list);
        }
    }

    /** For a member that earlier releases did not write. */
    private static void addNullIfMissing(JsonNode holder, String member) {
        if (holder instanceof ObjectNode object && !object.has(member)) {
            object.putNull(member);
        }
    }

    static byte[] compress(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(write(value));
        } catch (IOException bug) {
            throw new UncheckedIOException(bug);
        }
        return bytes.toByteArray();
    }

    static <T> T decompress(ByteBuffer message, Class<T> type) throws IOException {
        byte[] bytes = new byte[message.remaining()];
        message.duplicate().get(bytes);
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(bytes))) {
            return read(tree(in.readNBytes(MAX_BYTES)), type);
        } catch (JacksonException malformed) {
            throw new IOException(malformed.getOriginalMessage(), malformed);
        }
    }
}
