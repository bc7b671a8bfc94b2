package io.millrace.proxy.feature.cache;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * The format in which a graceful stop stores the cache: a version number, and then blocks. Each block has a type, a
 * length, its bytes and a checksum. The first is the {@link Header}, and the others are the messages of
 * {@link CacheTransfer} and an end mark.
 */
@NullMarked
final class CacheFile {

    private static final int VERSION = 1;
    private static final byte HEADER = 'H';
    private static final byte ENTRIES = 'E';
    private static final byte REMOVALS = 'R';
    private static final byte END = 'Z';

    /** Syncing along the way makes a slow disk count against the time limit. */
    private static final long SYNC_BYTES = 8 << 20;

    /** If the wall clock has gone back further, the ages are unknown. */
    private static final long CLOCK_TOLERANCE_MILLIS = 5_000;

    /**
     * The state of a process when it writes or reads the file. Its JSON may gain members.
     *
     * @param nanos the monotonic clock at {@code wallMillis}
     * @param authenticates by the ID of each route with a cache
     * @param purges see {@link Purges#applied}
     */
    record Header(long wallMillis, long nanos, Map<String, Boolean> authenticates, Map<String, Long> purges) {}

    @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
    private record Block(byte type, byte[] bytes) {

        int checksum() {
            CRC32C crc = new CRC32C();
            crc.update(type);
            crc.update(bytes);
            return (int) crc.getValue();
        }

        void write(FileChannel file) throws IOException {
            long start = file.position();
            ByteBuffer all = ByteBuffer.allocate(1 + bytes.length + 2 * Integer.BYTES)
                    .put(type)
                    .putInt(bytes.length)
                    .put(bytes)
                    .putInt(checksum());
            Channels.newOutputStream(file).write(all.array());
            if (start / SYNC_BYTES != file.position() / SYNC_BYTES) {
                file.force(false);
            }
        }

        static Block read(DataInputStream in) throws IOException {
            byte type = in.readByte();
            int length = in.readInt();
            if (length < 0 || length > TransferMessage.MAX_BODY_BYTES) {
                throw new IOException("damaged: a block has an invalid length");
            }
            Block block = new Block(type, new byte[length]);
            in.readFully(block.bytes);
            if (in.readInt() != block.checksum()) {
                throw new IOException("damaged: a checksum does not match");
            }
            return block;
        }
    }

    private CacheFile() {}

    /** Returns false if a limit left responses out. */
    static boolean write(
            FileChannel file, Header header, CacheUpgradeSender responses, long maxBytes, BooleanSupplier inTime)
            throws IOException {
        new DataOutputStream(Channels.newOutputStream(file)).writeInt(VERSION);
        new Block(HEADER, JsonMappers.SHARED.writeValueAsBytes(header)).write(file);
        TransferSink blocks = message -> {
            byte type = message.kind().equals(CacheTransfer.ENTRIES) ? ENTRIES : REMOVALS;
            new Block(type, message.body().readAllBytes()).write(file);
        };
        boolean complete = responses.copyByLastUse(blocks, maxBytes - file.position(), inTime);
        new Block(END, new byte[0]).write(file);
        return complete;
    }

    /** Adds the responses of unchanged routes to the store, and returns the writer's header. A failure may leave some there. */
    static Header read(InputStream file, Header now, CacheStore store) throws IOException {
        DataInputStream in = new DataInputStream(file);
        int version = in.readInt();
        if (version != VERSION) {
            throw new IOException("of format version " + version + " (expected: " + VERSION + ")");
        }
        Header then = JsonMappers.SHARED.readValue(Block.read(in).bytes(), Header.class);
        long downMillis = now.wallMillis() - then.wallMillis();
        if (downMillis < -CLOCK_TOLERANCE_MILLIS) {
            throw new IOException("dated in the future, so the ages of its responses are unknown");
        }
        Map<String, Boolean> unchanged = new HashMap<>(now.authenticates());
        unchanged.entrySet().retainAll(then.authenticates().entrySet());
        CacheUpgradeReceiver receiver = new CacheUpgradeReceiver(
                now.nanos() - then.nanos() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, downMillis)));
        try {
            for (Block block = Block.read(in); block.type() != END; block = Block.read(in)) {
                byte[] body = block.bytes();
                TransferMessage.Kind kind = block.type() == ENTRIES ? CacheTransfer.ENTRIES : CacheTransfer.REMOVALS;
                receiver.receive(TransferMessage.of(kind, out -> out.write(body)), store, unchanged.keySet());
            }
        } finally {
            receiver.abandon();
        }
        return then;
    }
}
