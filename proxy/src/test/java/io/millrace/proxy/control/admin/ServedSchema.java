package io.millrace.proxy.control.admin;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/** What the document that a node serves says of its own answers. */
final class ServedSchema {

    private static final SchemaRegistry FACTORY = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);
    private static final JsonNode DOCUMENT = document();
    private static final JsonNode REFUSED = DOCUMENT.at("/components/responses/Problem");

    private static final Map<JsonNode, Schema> COMPILED = new ConcurrentHashMap<>();

    private ServedSchema() {}

    private static JsonNode document() {
        try (InputStream in = Route.class.getResourceAsStream("openapi.json")) {
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            return new ObjectMapper().readTree(text.replace("#/components/schemas/", "#/$defs/"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Errors: {@link AssertionError} where an answer is not what the document promises for its path, status and type. What is not in the
     * document is a page, or refused.
     */
    static void require(String method, String target, WireResponse answer) {
        String type = answer.fields().all("content-type").get(0).replaceFirst(";.*", "");
        JsonNode operation = operationOrNull(method, target.replaceFirst("\\?.*", ""));
        boolean isJson = type.endsWith("json");
        if (operation != null || isJson) {
            JsonNode promised = operation == null ? REFUSED : operation.at("/responses/" + answer.status());
            JsonNode schema = (promised.isMissingNode() ? REFUSED : promised)
                    .path("content")
                    .path(type)
                    .path("schema");
            String what = method + " " + target + ", " + answer.status() + " " + type;
            require(what, schema, isJson ? read(answer.body()) : StringNode.valueOf(answer.text()));
        }
    }

    /** Errors: {@link AssertionError} where the data of an event is not what the document promises. */
    static void requireEvent(JsonNode data) {
        require("event", DOCUMENT.at("/components/schemas/EventReport"), data);
    }

    private static void require(String what, JsonNode schema, JsonNode value) {
        if (schema.isMissingNode()) {
            throw new AssertionError(what + " is not in the document: " + value);
        }
        List<com.networknt.schema.Error> breaches =
                COMPILED.computeIfAbsent(schema, ServedSchema::compile).validate(value);
        if (!breaches.isEmpty()) {
            throw new AssertionError(what + ": " + breaches + " in " + value);
        }
    }

    private static Schema compile(JsonNode schema) {
        ObjectNode whole = (ObjectNode) schema.deepCopy();
        whole.set("$defs", DOCUMENT.at("/components/schemas"));
        return FACTORY.getSchema(whole);
    }

    private static JsonNode read(byte[] json) {
        return new ObjectMapper().readTree(json);
    }

    private static JsonNode operationOrNull(String method, String path) {
        for (Map.Entry<String, JsonNode> each : DOCUMENT.get("paths").properties()) {
            String template = each.getKey().replace(".", "\\.").replaceAll("\\{[a-z]+}", "[^/]+");
            if (path.matches(template) && each.getValue().has(method)) {
                return each.getValue().get(method);
            }
        }
        return null;
    }
}
