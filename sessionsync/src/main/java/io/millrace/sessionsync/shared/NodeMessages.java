package io.millrace.sessionsync.shared;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Messages from one node to another, on the topics of {@link NodeReports}. They may be lost, repeated or reordered.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class NodeMessages {
    public static final int MAX_BYTES = 1 << 16;

    private static final int MAX_UNSENT = 256;

    record Addressed(String node, SharedMessage.Direct message) {}

    private final BlockingQueue<Addressed> unsent = new ArrayBlockingQueue<>(MAX_UNSENT);
    private final Map<Integer, BiConsumer<String, byte[]>> listeners = new ConcurrentHashMap<>();

    private final Runnable onUnsent;

    NodeMessages(Runnable onUnsent) {
        this.onUnsent = onUnsent;
    }

    /** Queues a message, or drops it if too many wait. The caller must not change {@code content} afterwards. */
    public void send(String node, int topic, byte[] content) {
        if (content.length > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "message of " + content.length + " bytes (expected: at most " + MAX_BYTES + ")");
        }
        unsent.offer(new Addressed(
                node,
                new SharedMessage.Direct(Objects.checkIndex(topic, NodeReports.TOPICS), ByteBuffer.wrap(content))));
        onUnsent.run();
    }

    /** Sets the one listener of a topic. It gets the sender's name on the replication thread, and must not block. */
    public void listen(int topic, BiConsumer<String, byte[]> listener) {
        listeners.put(topic, listener);
    }

    void deliver(String from, SharedMessage.Direct message) {
        BiConsumer<String, byte[]> listener = listeners.get(message.topic());
        if (listener != null) {
            listener.accept(from, SharedCodec.bytes(message.content()));
        }
    }

    List<Addressed> takeUnsent() {
        List<Addressed> taken = new ArrayList<>();
        unsent.drainTo(taken);
        return taken;
    }
}
