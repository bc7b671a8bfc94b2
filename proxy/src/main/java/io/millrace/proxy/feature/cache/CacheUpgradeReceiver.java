package io.millrace.proxy.feature.cache;

import io.millrace.proxy.net.transfer.TransferMessage;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stores the responses that the old process sends in an upgrade. It skips those of routes that are gone, and those for
 * which there is no room. Threading: one thread at a time, no worker.
 */
@NullMarked
final class CacheUpgradeReceiver {

    /** The response whose body is arriving, which may take several messages. */
    private record Arriving(CacheTransfer.EntryHead head, StoredBody body) {}

    private final long shiftNanos;

    private @Nullable Arriving arriving;
    private long missingBytes;

    /** @param shiftNanos converts a time on the sender's monotonic clock to one on this process's */
    CacheUpgradeReceiver(long shiftNanos) {
        this.shiftNanos = shiftNanos;
    }

    /** Frees a response whose end has not arrived. */
    void abandon() {
        if (arriving != null) {
            arriving.body().release();
            arriving = null;
        }
    }

    /** Returns false for a message of another part. {@code routes} has the IDs of the routes with a cache. */
    boolean receive(TransferMessage message, CacheStore store, Set<String> routes) throws IOException {
        boolean entries = message.kind().equals(CacheTransfer.ENTRIES);
        if (!entries && !message.kind().equals(CacheTransfer.REMOVALS)) {
            return false;
        }
        DataInputStream in = message.body();
        while (in.available() > 0) {
            if (entries) {
                onItem(in.readByte(), TransferMessage.readBytes(in), store, routes);
            } else {
                store.invalidate(CacheTransfer.readText(in));
            }
        }
        return true;
    }

    private void onItem(byte type, byte[] block, CacheStore store, Set<String> routes) throws IOException {
        if (type == CacheTransfer.HEAD) {
            CacheTransfer.EntryHead head = CacheTransfer.readHead(new DataInputStream(new ByteArrayInputStream(block)));
            abandon();
            if (head != null && routes.contains(head.variant().scope().route())) {
                StoredBody body = StoredBody.begin(store.memory, head.bodyBytes());
                arriving = body == null ? null : new Arriving(head, body);
                missingBytes = head.bodyBytes();
            }
        } else if (arriving != null && type == CacheTransfer.DATA) {
            if (block.length > missingBytes) {
                throw new IOException("a cached body is longer than its head says");
            }
            arriving.body().append(Unpooled.wrappedBuffer(block), block.length);
            missingBytes -= block.length;
        } else if (arriving != null && type == CacheTransfer.END) {
            end(arriving.head(), arriving.body(), store);
            arriving = null;
        }
    }

    private void end(CacheTransfer.EntryHead head, StoredBody body, CacheStore store) {
        body.finish(missingBytes == 0 ? StoredBody.State.COMPLETE : StoredBody.State.BROKEN);
        if (missingBytes == 0) {
            store.put(head.url(), head.with(body, shiftNanos));
        }
        body.release();
    }
}
