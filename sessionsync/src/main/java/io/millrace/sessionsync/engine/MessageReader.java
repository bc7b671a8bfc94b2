package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.table.Pace;
import java.io.DataInput;
import java.io.IOException;
import org.jgroups.util.ByteArrayDataInputStream;

/**
 * The messages of one connection, each read whole before any of it is looked at. Long ones are read in steps, between which it gives way.
 *
 * <p>Threading: that of the connection. Ownership: a message is lent to its handler; the next one overwrites it.
 * <br>Limits: keeps {@value #KEPT_BYTES} bytes; a longer message has an array of its own.
 * <br>Why: docs/internals/decisions/0028-replication-gives-way.md
 */
final class MessageReader {

    /** What the library bundles at most, with its headers. */
    static final int KEPT_BYTES = 64 << 10;

    /** A record of TLS, which is decrypted at once. */
    static final int STEP_BYTES = 16 << 10;

    /** Signs of life, and the changes of a turn at up to some 70,000 a second, are shorter and never wait. */
    static final int LONG_MESSAGE_BYTES = 4 << 10;

    /** What makes sense of a message, and copies what it keeps. */
    interface Handler {
        void onMessage(DataInput message) throws Exception;
    }

    private final byte[] kept = new byte[KEPT_BYTES];
    private final Pace longMessages;

    MessageReader(Pace longMessages) {
        this.longMessages = longMessages;
    }

    /** Waits for {@code length} bytes and hands them on. Errors: those of the connection, and of the handler. */
    void read(DataInput connection, int length, Handler handler) throws Exception {
        Pace pace = length < LONG_MESSAGE_BYTES ? Pace.UNBROKEN : longMessages;
        byte[] bytes = length <= KEPT_BYTES ? kept : new byte[length];
        pace.onTurn();
        for (int at = 0; at < length; at += STEP_BYTES) {
            connection.readFully(bytes, at, Math.min(STEP_BYTES, length - at));
            pace.giveWay();
        }
        handler.onMessage(new Bounded(bytes, length));
        pace.giveWay();
    }

    /** A message whose numbers, by which the library sizes arrays, are not larger than the longest message. */
    private static final class Bounded extends ByteArrayDataInputStream {
        Bounded(byte[] bytes, int length) {
            super(bytes, 0, length);
        }

        @Override
        public int readInt() throws IOException {
            int number = super.readInt();
            if (number > Stack.LONGEST_BYTES) {
                throw new IOException("number: " + number + " (expected: at most " + Stack.LONGEST_BYTES + ")");
            }
            return number;
        }
    }
}
