package io.millrace.proxy.net.transfer;

import io.netty.channel.unix.FileDescriptor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One message of an upgrade: a kind, a body and file descriptors.
 *
 * <p>Every later release must read the messages of this one. A body may gain fields at its end, which older readers ignore. Any
 * other change needs a new kind.
 */
@NullMarked
public final class TransferMessage {

    public static final int MAX_BODY_BYTES = 16 << 20;
    public static final int MAX_DESCRIPTORS = 4096;

    /** A kind of message. Its user declares it as a constant, with an unused name. */
    public record Kind(String name) {
        @Override
        public String toString() {
            return name;
        }
    }

    /** Writes the body of a message. */
    @FunctionalInterface
    public interface BodyWriter {
        void write(DataOutputStream out) throws IOException;
    }

    private final Kind kind;
    private final byte[] body;
    private List<Integer> descriptors;

    TransferMessage(Kind kind, byte[] body, List<Integer> descriptors) {
        this.kind = kind;
        this.body = body;
        this.descriptors = List.copyOf(descriptors);
    }

    public static TransferMessage of(Kind kind) {
        return of(kind, out -> {});
    }

    public static TransferMessage of(Kind kind, BodyWriter body) {
        return of(kind, List.of(), body);
    }

    /** The sender keeps its descriptors: the receiver gets copies. */
    public static TransferMessage of(Kind kind, List<Integer> descriptors, BodyWriter body) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            body.write(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new TransferMessage(kind, bytes.toByteArray(), descriptors);
    }

    public Kind kind() {
        return kind;
    }

    /** Reads the body from its start. */
    public DataInputStream body() {
        return new DataInputStream(new ByteArrayInputStream(body));
    }

    byte[] bytes() {
        return body;
    }

    List<Integer> descriptors() {
        return descriptors;
    }

    /** Makes the caller the owner of the received descriptors. */
    public List<Integer> takeDescriptors() {
        List<Integer> taken = descriptors;
        descriptors = List.of();
        return taken;
    }

    /** Closes the received descriptors that were not taken. */
    public void discard() {
        takeDescriptors().forEach(TransferMessage::close);
    }

    /** Closes this process's copy of a descriptor. The socket stays open while another process has it. */
    public static void close(int descriptor) {
        try {
            new FileDescriptor(descriptor).close();
        } catch (IOException ignored) {
            // The descriptor is gone whatever close reports.
        }
    }

    /** Writes the remaining bytes after their number, and leaves the buffer as it is. */
    public static void writeBytes(DataOutputStream out, ByteBuffer bytes) throws IOException {
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        out.writeInt(copy.length);
        out.write(copy);
    }

    public static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > in.available()) {
            throw new IOException("a message of the upgrade protocol is cut short");
        }
        return in.readNBytes(length);
    }
}
