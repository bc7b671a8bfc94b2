package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class MessageReaderTest {
    private final List<String> done = new ArrayList<>();
    private final MessageReader reader = new MessageReader(() -> done.add("way"));

    @Test
    void eachMessageHasItsOwnBytesAndNoneOfAnEarlierOrLaterOne() throws Exception {
        int[] lengths = {MessageReader.KEPT_BYTES, 1, MessageReader.KEPT_BYTES + 1, MessageReader.STEP_BYTES + 1, 7};
        byte[] sent = new byte[4 * MessageReader.KEPT_BYTES];
        new Random(1).nextBytes(sent);
        DataInputStream connection = connection(sent);
        ByteBuffer received = ByteBuffer.allocate(sent.length);
        for (int length : lengths) {
            reader.read(connection, length, message -> {
                byte[] bytes = new byte[length];
                message.readFully(bytes);
                received.put(bytes);
                assertThatThrownBy(message::readByte).isInstanceOf(EOFException.class);
            });
        }
        assertThat(received.put(connection.readAllBytes()).array()).isEqualTo(sent);
    }

    @Test
    void aLongMessageGivesWayAfterEachStepAndAfterItsHandler() throws Exception {
        read(MessageReader.STEP_BYTES + 1, 0);
        assertThat(done).containsExactly("way", "way", "handled", "way");
    }

    @Test
    void aShortMessageNeverWaits() throws Exception {
        read(MessageReader.LONG_MESSAGE_BYTES - 1, 0);
        assertThat(done).containsExactly("handled");
    }

    @Test
    void aMessageThatEndsEarlyIsNotHandedOn() {
        assertThatThrownBy(() -> read(100, 1)).isInstanceOf(EOFException.class);
        assertThat(done).isEmpty();
    }

    private void read(int length, int missing) throws Exception {
        reader.read(connection(new byte[length - missing]), length, message -> done.add("handled"));
    }

    private static DataInputStream connection(byte[] bytes) {
        return new DataInputStream(new ByteArrayInputStream(bytes));
    }
}
