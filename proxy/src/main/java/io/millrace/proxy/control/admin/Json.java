package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.millrace.proxy.control.report.Words;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.time.Instant;
import java.util.stream.Collectors;

/**
 * Records as JSON and back. What is null is left out, and a constant is written as the configuration writes it.
 *
 * <p>Threading: any. Limits: {@value #MAX_DEPTH} levels, texts of {@value #MAX_TEXT} characters; unknown and repeated names are refused.
 */
public final class Json {

    private static final int MAX_DEPTH = 8;
    private static final int MAX_TEXT = 1024;

    private static final ObjectMapper MAPPER = mapper(MAX_TEXT);

    /** Made when the first body with a document arrives. */
    private static final class Documents {
        static final ObjectMapper MAPPER = mapper(AdminServer.MOST_BODY);
    }

    private Json() {}

    private static ObjectMapper mapper(int maxText) {
        return JsonMapper.builder(JsonFactory.builder()
                        .streamReadConstraints(StreamReadConstraints.builder()
                                .maxNestingDepth(MAX_DEPTH)
                                .maxStringLength(maxText)
                                .maxNameLength(MAX_TEXT)
                                .build())
                        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                        .build())
                .enable(
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
                        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
                .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
                .defaultPropertyInclusion(
                        JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.NON_NULL))
                .addModule(new SimpleModule()
                        .addSerializer(Instant.class, ToStringSerializer.instance)
                        .addSerializer(new Constants()))
                .build();
    }

    private static final class Constants extends StdSerializer<Enum<?>> {
        private static final long serialVersionUID = 1L;

        Constants() {
            super(Enum.class, false);
        }

        @Override
        public void serialize(Enum<?> constant, JsonGenerator out, SerializerProvider context) throws IOException {
            out.writeString(Words.word(constant));
        }
    }

    public static ObjectNode tree(Object record) {
        return MAPPER.valueToTree(record);
    }

    public static byte[] bytes(Object value) {
        try {
            return MAPPER.writeValueAsBytes(value);
        } catch (IOException bug) {
            throw new IllegalStateException("a " + value.getClass().getName() + " cannot be written", bug);
        }
    }

    /** What a client sent, as a {@code type}. Errors: a problem with the place and what was expected. */
    static <T> T read(byte[] body, Class<T> type) throws Problem {
        return read(MAPPER, body, type);
    }

    /** The same for a body with a whole file in one of its texts. */
    public static <T> T readDocument(byte[] body, Class<T> type) throws Problem {
        return read(Documents.MAPPER, body, type);
    }

    private static <T> T read(ObjectMapper mapper, byte[] body, Class<T> type) throws Problem {
        if (body.length == 0) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "missing request body (expected: JSON, at least {})");
        }
        try {
            return mapper.readValue(body, type);
        } catch (JsonMappingException wrong) {
            String path = wrong.getPath().stream()
                    .map(step -> String.valueOf(step.getFieldName()))
                    .collect(Collectors.joining("."));
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST, (path.isEmpty() ? "" : path + ": ") + wrong.getOriginalMessage());
        } catch (JsonProcessingException malformed) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "not JSON: " + malformed.getOriginalMessage());
        } catch (IOException bug) {
            throw new IllegalStateException("bytes in memory cannot be read", bug);
        }
    }
}
