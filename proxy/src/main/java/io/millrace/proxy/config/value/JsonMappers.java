package io.millrace.proxy.config.value;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The JSON settings that files, messages and clients share. Only a use of this class loads Jackson's data binding.
 * Jackson's exceptions are unchecked, so a reader must catch {@link tools.jackson.core.JacksonException} itself.
 */
@NullMarked
public final class JsonMappers {

    /** Has the settings of {@link #builder}. */
    public static final ObjectMapper SHARED = builder().build();

    private JsonMappers() {}

    /**
     * Ignores unknown members, which a later release may write, and maps an {@link Instant} to ISO 8601. The defaults
     * of Jackson 2 keep the member order and the escapes that stored files and their checksums have.
     */
    public static JsonMapper.Builder builder() {
        return JsonMapper.builderWithJackson2Defaults()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS);
    }
}
