package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.millrace.proxy.control.report.Words;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.OutputStream;
import java.util.Optional;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.std.StdSerializer;

/**
 * Records as JSON and back. What is null is left out, and a constant is written as the configuration writes it.
 *
 * <p>Threading: any. Limits: {@value #MAX_DEPTH} levels, texts of {@value #MAX_TEXT} characters; unknown and repeated names are refused.
 */
public final class Json {

    static final String CONTENT_TYPE = "application/json";

    private static final int MAX_DEPTH = 8;
    private static final int MAX_TEXT = 1024;

    private static final ObjectMapper MAPPER = mapper(MAX_TEXT);

    /** Made when the first body with a document arrives. */
    private static final class Documents {
        static final ObjectMapper MAPPER = mapper(AdminServer.MOST_BODY);
    }

    private Json() {}

    private static ObjectMapper mapper(int maxText) {
        return JsonMapper.builder(JsonFactory.builderWithJackson2Defaults()
                        .streamReadConstraints(StreamReadConstraints.builder()
                                .maxNestingDepth(MAX_DEPTH)
                                .maxStringLength(maxText)
                                .maxNameLength(MAX_TEXT)
                                .build())
                        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                        .build())
                .configureForJackson2()
                .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                .enable(
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
                        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
                .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
                .changeDefaultPropertyInclusion(unused ->
                        JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.NON_NULL))
                .addModule(new SimpleModule().addSerializer(new Constants()))
                .build();
    }

    private static final class Constants extends StdSerializer<Enum<?>> {
        Constants() {
            super(Enum.class);
        }

        @Override
        public void serialize(Enum<?> constant, JsonGenerator out, SerializationContext context) {
            out.writeString(Words.word(constant));
        }
    }

    /** A tree is returned as it is, not as a copy. */
    public static ObjectNode tree(Object record) {
        return record instanceof ObjectNode tree ? tree : MAPPER.valueToTree(record);
    }

    public static byte[] bytes(Object value) {
        return MAPPER.writeValueAsBytes(value);
    }

    static void write(Object value, OutputStream out) {
        MAPPER.writeValue(out, value);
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
            return Optional.ofNullable(mapper.readValue(body, type))
                    .orElseThrow(() -> new Problem(HttpResponseStatus.BAD_REQUEST, "null (expected: a JSON object)"));
        } catch (DatabindException wrong) {
            String path = wrong.getPath().stream()
                    .map(step -> String.valueOf(step.getPropertyName()))
                    .collect(Collectors.joining("."));
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST, (path.isEmpty() ? "" : path + ": ") + wrong.getOriginalMessage());
        } catch (JacksonException malformed) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "not JSON: " + malformed.getOriginalMessage());
        }
    }
}
