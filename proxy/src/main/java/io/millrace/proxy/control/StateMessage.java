package io.millrace.proxy.control;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;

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

    public StateMessage(String kind, Class<T> type) {
        this(new TransferMessage.Kind(kind), type);
    }

    public TransferMessage of(T state) {
        return of(state, List.of());
    }

    public TransferMessage of(T state, List<Integer> descriptors) {
        // The mapper closes the stream, which ends the compression.
        return TransferMessage.of(
                kind, descriptors, out -> JsonMappers.SHARED.writeValue(new DeflaterOutputStream(out), state));
    }

    /** Hands the states that the predecessor has offered to {@code reader}. A second call finds none. */
    public void take(Inheritance inheritance, Consumer<T> reader) {
        inheritance.take(kind).forEach(message -> receive(message, reader));
    }

    /** The state in a message; empty for another kind, or if it cannot be read. */
    public Optional<T> read(TransferMessage message) {
        List<T> states = new ArrayList<>();
        receive(message, states::add);
        return states.stream().findFirst();
    }

    /** Hands the state to {@code reader}, or logs why it cannot be read. Returns false for a message of another kind. */
    public boolean receive(TransferMessage message, Consumer<T> reader) {
        if (!message.kind().equals(kind)) {
            return false;
        }
        try (InputStream in = new InflaterInputStream(message.body())) {
            reader.accept(JsonMappers.SHARED.readValue(in, type));
        } catch (IOException | JacksonException e) {
            LOG.warn("upgrade: cannot read the state {}, which starts as after a restart: {}", kind, e.getMessage());
        }
        return true;
    }
}
