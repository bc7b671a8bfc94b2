package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.http.OutgoingResponse;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.databind.JsonNode;

/** Reads a JSON response one object at a time, so that a large one is never held whole. Threading: one thread. */
@NullMarked
final class JsonResponse implements AutoCloseable {
    /** Takes the items of an array. */
    interface ItemReader {
        void accept(JsonNode item) throws IOException;
    }

    private final OutgoingResponse body;
    private @Nullable JsonParser parser;

    JsonResponse(OutgoingResponse body) {
        this.body = body;
    }

    /** The message of a Kubernetes Status, else the text itself. */
    static String messageOf(String text) {
        try {
            return RegistryJson.MAPPER.readTree(text).path("message").asString(text);
        } catch (JacksonException notJson) {
            // The start of a proxy's error page is only markup.
            return text.strip().startsWith("<") ? "" : text;
        }
    }

    /** Empty if it is missing. */
    String header(String name) {
        return body.head().headers().firstValue(name).orElse("");
    }

    /** The next object of a stream; null at its end. */
    @Nullable
    JsonNode next() throws IOException {
        return advance() == null ? null : value();
    }

    /** Reads a response that is an array. */
    void readArray(ItemReader reader) throws IOException {
        advance();
        readItems(reader);
    }

    /** Reads a response that is an object with the array {@code items}, and returns its member {@code metadata}. */
    JsonNode readList(ItemReader reader) throws IOException {
        require(advance() == JsonToken.START_OBJECT);
        JsonNode metadata = RegistryJson.MAPPER.missingNode();
        boolean hasItems = false;
        while (advance() == JsonToken.PROPERTY_NAME) {
            String name = parser().currentName();
            JsonToken first = advance();
            hasItems |= name.equals("items");
            if (name.equals("items") && first != JsonToken.VALUE_NULL) {
                readItems(reader);
            } else {
                JsonNode value = value();
                metadata = name.equals("metadata") ? value : metadata;
            }
        }
        require(hasItems);
        return metadata;
    }

    private void readItems(ItemReader reader) throws IOException {
        require(parser().currentToken() == JsonToken.START_ARRAY);
        while (advance() != JsonToken.END_ARRAY) {
            require(parser().currentToken() == JsonToken.START_OBJECT);
            reader.accept(value());
        }
    }

    /** Created late, because it reads the first bytes, which a quiet watch does not send. */
    private JsonParser parser() {
        if (parser == null) {
            parser = RegistryJson.MAPPER.createParser(body);
        }
        return parser;
    }

    private @Nullable JsonToken advance() throws IOException {
        body.beginValue();
        try {
            return parser().nextToken();
        } catch (JacksonException e) {
            throw failure(e);
        }
    }

    private JsonNode value() throws IOException {
        try {
            return RegistryJson.MAPPER.readTree(parser());
        } catch (JacksonException e) {
            throw failure(e);
        }
    }

    static void require(boolean expected) throws IOException {
        if (!expected) {
            throw malformed();
        }
    }

    /** A failure of the connection keeps its type, which tells a timeout from a reset. */
    private static IOException failure(JacksonException thrown) {
        return thrown instanceof JacksonIOException connection && connection.getCause() != null
                ? connection.getCause()
                : malformed();
    }

    private static IOException malformed() {
        return new IOException("the response is not the expected JSON");
    }

    @Override
    public void close() {
        body.close();
    }
}
