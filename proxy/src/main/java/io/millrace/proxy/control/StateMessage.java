package io.millrace.proxy.control;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A kind of upgrade message that carries a feature's state: one record as compressed JSON.
 *
 * <p>The names of the record's components are part of the protocol. A reader ignores those that it does not know, and
 * gets null or zero for those that an older release did not write. Any other change needs a new kind.
 *
 * @param kind ends with its version, as in {@code links/1}
 */
@NullMarked
public record StateMessage<T>(TransferMessage.Kind kind, Class<T> type) {

    private static final Logger LOG = LoggerFactory.getLogger(StateMessage.class);

    /** Loaded with the first message. */
    private static final class Mapping extends JsonDeserializer<Instant> {
        static final ObjectMapper MAPPER = JsonMapper.builder()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .addModule(new SimpleModule()
                        .addSerializer(Instant.class, ToStringSerializer.instance)
                        .addDeserializer(Instant.class, new Mapping()))
                .build();

        @Override
        public Instant deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return Instant.parse(in.getText());
        }
    }

    public StateMessage(String kind, Class<T> type) {
        this(new TransferMessage.Kind(kind), type);
    }

    public TransferMessage of(T state) {
        // The mapper closes the stream, which ends the compression.
        return TransferMessage.of(kind, out -> Mapping.MAPPER.writeValue(new DeflaterOutputStream(out), state));
    }

    /** Hands the states that the predecessor has offered to {@code reader}. A second call finds none. */
    public void take(Inheritance inheritance, Consumer<T> reader) {
        inheritance.take(kind).forEach(message -> receive(message, reader));
    }

    /** Hands the state to {@code reader}, or logs why it cannot be read. Returns false for a message of another kind. */
    public boolean receive(TransferMessage message, Consumer<T> reader) {
        if (!message.kind().equals(kind)) {
            return false;
        }
        try (InputStream in = new InflaterInputStream(message.body())) {
            reader.accept(Mapping.MAPPER.readValue(in, type));
        } catch (IOException e) {
            LOG.warn("upgrade: cannot read the state {}, which starts as after a restart: {}", kind, e.getMessage());
        }
        return true;
    }
}
