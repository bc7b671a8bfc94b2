package io.millrace.proxy.feature.cache;

import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the cache to the successor in an upgrade, and then sends the URLs that are invalidated or purged here.
 * A {@link CacheFile} stores the same messages.
 *
 * <p>Threading: the thread of the upgrade. Limits: the copy ends after {@value #MAX_SECONDS} s, or {@value #MAX_URLS} URLs
 * because each is looked at again while clients wait. Both processes hold the copied responses until the old one
 * exits, so they get half of the free memory. The successor fetches the rest from the backends.
 */
@NullMarked
final class CacheUpgradeSender {

    static final int MAX_SECONDS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(CacheUpgradeSender.class);
    private static final int MAX_URLS = 500_000;

    /** A message is sent once it has this size. It is small enough to be no humongous object in G1. */
    private static final int MESSAGE_BYTES = 128 * 1024;

    /** A URL that the successor has. */
    private static final class CopiedUrl {

        final String url;
        /** Identifies its latest response, without keeping that in memory. */
        final long receivedNanos;

        long seenVersion = -1;
        long settledVersion = -1;

        CopiedUrl(String url, long receivedNanos) {
            this.url = url;
            this.receivedNanos = receivedNanos;
        }
    }

    private final CacheStore store;
    private final Object purgeLock;
    private final List<CopiedUrl> copied = new ArrayList<>();
    private final ByteArrayOutputStream pending = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(pending);

    /** @param purgeLock held during each purge of the store */
    CacheUpgradeSender(CacheStore store, Object purgeLock) {
        this.store = store;
        this.purgeLock = purgeLock;
    }

    void copy(TransferSink successor, LongSupplier clock) throws IOException {
        long deadlineNanos = clock.getAsLong() + TimeUnit.SECONDS.toNanos(MAX_SECONDS);
        if (!copy(
                store.all(), successor, successor.freeMemoryBytes() / 2, () -> clock.getAsLong() - deadlineNanos < 0)) {
            LOG.warn("upgrade: the cache is too large to copy in full; the successor gets {} URLs", copied.size());
        }
    }

    /** For a node that no longer serves. Returns false if a limit ended the copy. */
    boolean copyByLastUse(TransferSink file, long maxBytes, BooleanSupplier inTime) throws IOException {
        return copy(store.byLastUse(NanoClock.now()), file, maxBytes, inTime);
    }

    private boolean copy(
            Iterable<Map.Entry<String, List<StoredResponse>>> entries,
            TransferSink successor,
            long maxBytes,
            BooleanSupplier inTime)
            throws IOException {
        long roomBytes = maxBytes;
        boolean complete = true;
        for (Map.Entry<String, List<StoredResponse>> entry : entries) {
            List<StoredResponse> variants = entry.getValue();
            for (StoredResponse each : variants) {
                roomBytes -= each.indexBytes(entry.getKey()) + each.body.length();
            }
            if (copied.size() == MAX_URLS || roomBytes < 0 || !inTime.getAsBoolean()) {
                complete = false;
                break;
            }
            copied.add(new CopiedUrl(entry.getKey(), variants.get(0).timing.receivedNanos()));
            for (int i = variants.size() - 1; i >= 0; i--) {
                send(successor, entry.getKey(), variants.get(i), inTime);
            }
        }
        flush(successor, CacheTransfer.ENTRIES, 1);
        // Two rounds settle each URL, so that the round in the pause has little to look up.
        sendRemovals(successor);
        sendRemovals(successor);
        return complete;
    }

    private void send(TransferSink successor, String url, StoredResponse response, BooleanSupplier inTime)
            throws IOException {
        StoredBody.Reader body = response.body.open(() -> {});
        if (body == null) {
            return;
        }
        try {
            write(successor, CacheTransfer.HEAD, CacheTransfer.writeHead(url, response));
            for (ByteBuf piece = body.peek(MESSAGE_BYTES);
                    piece != null && inTime.getAsBoolean();
                    piece = body.peek(MESSAGE_BYTES)) {
                write(successor, CacheTransfer.DATA, piece.nioBuffer());
                body.skip(piece.readableBytes());
            }
            write(successor, CacheTransfer.END, ByteBuffer.allocate(0));
        } finally {
            body.close();
        }
    }

    private void write(TransferSink successor, byte type, ByteBuffer block) throws IOException {
        out.writeByte(type);
        TransferMessage.writeBytes(out, block);
        flush(successor, CacheTransfer.ENTRIES, MESSAGE_BYTES);
    }

    private void flush(TransferSink successor, TransferMessage.Kind kind, int minBytes) throws IOException {
        if (pending.size() >= minBytes) {
            TransferMessage message = TransferMessage.of(kind, pending::writeTo);
            pending.reset();
            successor.send(message);
        }
    }

    /** Sends the copied URLs that have been invalidated or purged since the last call. */
    void sendRemovals(TransferSink successor) throws IOException {
        List<String> removed = new ArrayList<>();
        long nowNanos = NanoClock.now();
        synchronized (purgeLock) {
            copied.removeIf(each -> isGone(each, nowNanos) && removed.add(each.url));
        }
        for (String url : removed) {
            CacheTransfer.writeText(out, url);
            flush(successor, CacheTransfer.REMOVALS, MESSAGE_BYTES);
        }
        flush(successor, CacheTransfer.REMOVALS, 1);
    }

    /** A worker changes the version just before it removes the responses, so a new version is looked up in two rounds. */
    private boolean isGone(CopiedUrl each, long nowNanos) {
        long version = store.version(each.url);
        if (version == each.settledVersion) {
            return false;
        }
        each.settledVersion = each.seenVersion;
        each.seenVersion = version;
        return store.variants(each.url, nowNanos).stream()
                .noneMatch(stored -> stored.timing.receivedNanos() == each.receivedNanos);
    }
}
