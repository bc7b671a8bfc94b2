package io.millrace.proxy.control.decision;

import io.millrace.proxy.config.PoolIdentities;
import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.sessionsync.shared.SharedMap.Snapshot;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The format of {@code state.json}, which docs/operate/STATE-FILE.md describes. */
@NullMarked
final class StateFile {

    static final String NAME = "state.json";
    static final int MAX_BYTES = 32 << 20;

    private static final int VERSION = 1;

    private static final ObjectMapper MAPPER = JsonMappers.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private StateFile() {}

    static byte[] encode(StoredState stored) throws IOException {
        ObjectNode state = MAPPER.createObjectNode()
                .put("cluster", stored.clusterName())
                .put("horizon", stored.cluster().horizon())
                .put("syncedVersion", stored.cluster().syncedVersion());
        write(stored.node(), state.putArray("nodeRecords"));
        write(stored.cluster().records(), state.putArray("clusterRecords"));
        stored.pools().servers().forEach(state.putObject("pools")::put);
        ObjectNode file = MAPPER.createObjectNode().put("version", VERSION).put("crc32", checksum(state));
        file.set("state", state);
        return MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(file);
    }

    private static void write(List<SharedRecord> records, ArrayNode to) {
        for (SharedRecord record : records) {
            ObjectNode json = to.addObject()
                    .put("kind", record.key().kind())
                    .put("subject", record.key().subject())
                    .put("value", record.value())
                    .put("version", record.version())
                    .put("node", record.author().node())
                    .put("by", record.author().by())
                    .put("from", record.author().from())
                    .put("reason", record.author().reason())
                    .put("at", record.author().atMillis());
            if (record.untilMillis() != SharedRecord.FOREVER) {
                json.put("until", record.untilMillis());
            }
        }
    }

    /** Throws with a message that completes "the file is ...". */
    static StoredState decode(byte[] bytes) throws IOException {
        try {
            JsonNode file = MAPPER.readTree(bytes);
            long version = number(file, "version");
            if (version != VERSION) {
                throw new IOException("of format version " + version + " (expected: " + VERSION + ")");
            }
            JsonNode state = file.path("state");
            if (number(file, "crc32") != checksum(state)) {
                throw new IOException("damaged: wrong checksum");
            }
            Snapshot cluster = new Snapshot(
                    read(state.path("clusterRecords")), number(state, "horizon"), number(state, "syncedVersion"));
            Map<String, String> pools = new LinkedHashMap<>();
            state.path("pools").propertyNames().forEach(pool -> pools.put(pool, text(state.path("pools"), pool)));
            return new StoredState(
                    text(state, "cluster"), read(state.path("nodeRecords")), cluster, new PoolIdentities(pools));
        } catch (JacksonException e) {
            throw new IOException("damaged: not valid JSON", e);
        } catch (IllegalArgumentException e) {
            throw new IOException("damaged: " + e.getMessage(), e);
        }
    }

    private static List<SharedRecord> read(JsonNode array) {
        List<SharedRecord> records = new ArrayList<>();
        for (JsonNode json : array) {
            records.add(new SharedRecord(
                    new RecordKey(text(json, "kind"), text(json, "subject")),
                    number(json, "version"),
                    json.path("value").isNull() ? null : text(json, "value"),
                    new Author(
                            text(json, "node"),
                            text(json, "by"),
                            text(json, "from"),
                            text(json, "reason"),
                            number(json, "at")),
                    json.has("until") ? number(json, "until") : SharedRecord.FOREVER));
        }
        return records;
    }

    private static String text(JsonNode object, String name) {
        if (!object.path(name).isString()) {
            throw new IllegalArgumentException("no text \"" + name + "\"");
        }
        return object.path(name).stringValue();
    }

    private static long number(JsonNode object, String name) {
        if (!object.path(name).isIntegralNumber()) {
            throw new IllegalArgumentException("no number \"" + name + "\"");
        }
        return object.path(name).longValue();
    }

    private static long checksum(JsonNode state) {
        CRC32 crc = new CRC32();
        crc.update(MAPPER.writeValueAsBytes(state));
        return crc.getValue();
    }
}
