package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.networknt.schema.JsonSchema;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.SpecVersion.VersionFlag;
import com.networknt.schema.ValidationMessage;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** What the document that a node serves says of its own answers. */
final class ServedSchema {

    private static final JsonSchemaFactory FACTORY = JsonSchemaFactory.getInstance(VersionFlag.V202012);
    private static final JsonNode DOCUMENT = document();
    private static final JsonNode REFUSED = DOCUMENT.at("/components/responses/Problem");

    private static final Map<JsonNode, JsonSchema> COMPILED = new ConcurrentHashMap<>();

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
            require(what, schema, isJson ? read(answer.body()) : TextNode.valueOf(answer.text()));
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
        Set<ValidationMessage> breaches =
                COMPILED.computeIfAbsent(schema, ServedSchema::compile).validate(value);
        if (!breaches.isEmpty()) {
            throw new AssertionError(what + ": " + breaches + " in " + value);
        }
    }

    private static JsonSchema compile(JsonNode schema) {
        ObjectNode whole = schema.deepCopy();
        whole.set("$defs", DOCUMENT.at("/components/schemas"));
        return FACTORY.getSchema(whole);
    }

    private static JsonNode read(byte[] json) {
        try {
            return new ObjectMapper().readTree(json);
        } catch (IOException e) {
            throw new AssertionError("no JSON: " + new String(json, StandardCharsets.UTF_8), e);
        }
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
