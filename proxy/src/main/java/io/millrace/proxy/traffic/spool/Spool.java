package io.millrace.proxy.traffic.spool;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A queue of body bytes: the newest are in memory, and older ones in a file. Memory is freed only after a successful
 * write, so a full disk loses nothing.
 *
 * <p>Threading: one worker, which never waits for the disk. Limits: the writer stops while it is {@link #full}.
 */
@NullMarked
public final class Spool extends Deadline {
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Called in a turn of its own, and not after {@link #close}. */
    public interface Listener {
        /** There may be more to take, or more room, or the spool has overflowed. */
        void onSpoolChanged();

        /** Stored bytes are lost. */
        void onSpoolUnreadable();
    }

    private interface FileTask {
        void run() throws IOException;
    }

    private final Worker worker;
    private final SpoolDisk disk;
    private final long maxBytes;
    private final Listener listener;
    private final SpoolMemory memory;
    private final SpoolBlocks blocks;
    private @Nullable SpoolFile file;

    /** What has been read from the file, from {@link #position} on. */
    private @Nullable ByteBuf ahead;

    private long position;
    private boolean rewindable;
    private boolean readWanted;

    /** Whether memory is full and the disk has not taken the last write. */
    private boolean refused;

    private boolean writeFailed;

    /** The bytes of the read or write under way; 0 for none. */
    private int busyBytes;

    private volatile boolean closed;

    public Spool(Worker worker, SpoolDisk disk, long maxBytes, Listener listener) {
        this.worker = worker;
        this.disk = disk;
        this.maxBytes = maxBytes;
        this.listener = listener;
        this.memory = SpoolMemory.of(worker);
        this.blocks = new SpoolBlocks(memory);
    }

    /** Consumes the next {@code bytes} of {@code source}, even if it is full. */
    public void append(ByteBuf source, int bytes) {
        blocks.append(source, bytes);
        useFile();
    }

    /**
     * Free space at its end, which {@link #append} takes without a copy once it is filled; null if memory is short.
     * Ownership: the caller's.
     */
    public @Nullable ByteBuf room(long atMost) {
        boolean plentiful = !full() && memory.bodyBytes(file != null) >= SpoolFile.EXTENT_BYTES;
        return plentiful ? blocks.room((int) Math.min(atMost, SpoolFile.EXTENT_BYTES)) : null;
    }

    /** All bytes ever appended. */
    public long length() {
        return blocks.end();
    }

    /** How many of them have been taken. */
    public long position() {
        return position;
    }

    public boolean isEmpty() {
        return position == length();
    }

    /** Whether the writer has to wait, for the disk or for the reader. */
    public boolean full() {
        return overflow() != null || (busyBytes > 0 && blocks.length() > 2L * memory.bodyBytes(true));
    }

    /** Why only the reader can make room now: "size" or "disk". Null if more can be stored. */
    public @Nullable String overflow() {
        return length() - position > maxBytes ? "size" : refused ? "disk" : null;
    }

    /** Keeps what is taken, for {@link #rewind}. Call it before the first {@link #take}. */
    public void keepAll() {
        rewindable = true;
    }

    public boolean rewindable() {
        return rewindable;
    }

    public void rewind() {
        position = 0;
        dropAhead();
    }

    /** The next bytes of a spool that is not empty; null while they are read from the file. Ownership: the caller's. */
    public @Nullable ByteBuf take(int atMost) {
        ByteBuf piece = null;
        if (ahead != null) {
            piece = ahead.readRetainedSlice(Math.min(atMost, ahead.readableBytes()));
            if (!ahead.isReadable()) {
                dropAhead();
            }
        } else if (position >= blocks.start()) {
            piece = blocks.slice(position, atMost);
        }
        readWanted = piece == null;
        position += piece == null ? 0 : piece.readableBytes();
        blocks.dropBefore(neededFrom());
        useFile();
        return piece;
    }

    private long neededFrom() {
        return rewindable ? 0 : position;
    }

    /** Starts the next read or write, if one is due. */
    private void useFile() {
        if (busyBytes > 0) {
            return;
        }
        if (readWanted) {
            read();
        } else if (blocks.length() <= memory.bodyBytes(file != null)) {
            refused = false;
        } else if (writeFailed || !tryWrite()) {
            refused = true;
        }
    }

    private boolean tryWrite() {
        SpoolFile target = file == null ? new SpoolFile(disk) : file;
        long from = blocks.start();
        if (!memory.diskKeepsUp()) {
            disk.report("the disk of " + disk.directory() + " is too slow");
        }
        if (!memory.diskKeepsUp() || !target.tryPrepare(from, neededFrom())) {
            worker.setDeadline(this, RETRY_NANOS);
            return false;
        }
        file = target;
        long to = Math.min(length(), from + SpoolFile.bytesToExtentEnd(from));
        List<ByteBuf> pieces = new ArrayList<>();
        for (long at = from; at < to; ) {
            ByteBuf piece = blocks.slice(at, (int) (to - at));
            pieces.add(piece);
            at += piece.readableBytes();
        }
        List<ByteBuffer> views = pieces.stream().map(ByteBuf::nioBuffer).toList();
        start(pieces, () -> target.write(from, views), succeeded -> {
            if (succeeded) {
                blocks.dropBefore(to);
                refused = false;
            } else {
                writeFailed = true;
                worker.setDeadline(this, RETRY_NANOS);
            }
            onChanged();
        });
        return true;
    }

    private void read() {
        SpoolFile source = requireNonNull(file);
        long from = position;
        int bytes =
                (int) Math.min(blocks.start() - from, Math.min(memory.readBytes(), SpoolFile.bytesToExtentEnd(from)));
        ByteBuf block = worker.allocator().directBuffer(bytes, bytes).writerIndex(bytes);
        worker.memory().noteGrowth(bytes);
        ByteBuffer view = block.nioBuffer();
        start(List.of(block), () -> source.read(from, view), succeeded -> {
            if (!succeeded) {
                listener.onSpoolUnreadable();
                return;
            }
            if (position == from) {
                ahead = memory.adopt(block.retain());
                readWanted = false;
            }
            onChanged();
        });
    }

    /** Runs a task on a disk thread, and then {@code next} on the worker. Ownership: takes {@code buffers}. */
    private void start(List<ByteBuf> buffers, FileTask task, Consumer<Boolean> next) {
        SpoolFile used = requireNonNull(file);
        busyBytes = buffers.stream().mapToInt(ByteBuf::readableBytes).sum();
        disk.execute(() -> {
            boolean succeeded = !closed && tryRun(task, used);
            if (!worker.tryExecute(() -> finish(buffers, () -> next.accept(succeeded)))) {
                release(buffers);
                used.close();
            }
        });
    }

    private static boolean tryRun(FileTask task, SpoolFile used) {
        try {
            task.run();
            return true;
        } catch (IOException | RuntimeException failed) {
            used.report(failed);
            return false;
        }
    }

    private void finish(List<ByteBuf> buffers, Runnable next) {
        try {
            if (closed) {
                memory.orphanedBytes -= busyBytes;
                requireNonNull(file).close();
            } else {
                busyBytes = 0;
                next.run();
            }
        } finally {
            release(buffers);
        }
    }

    private static void release(List<ByteBuf> buffers) {
        for (ByteBuf buffer : buffers) {
            buffer.release();
        }
    }

    private void onChanged() {
        useFile();
        listener.onSpoolChanged();
    }

    /** Asks for space again. */
    @Override
    protected void onDeadline() {
        writeFailed = false;
        onChanged();
    }

    private void dropAhead() {
        if (ahead != null) {
            memory.free(ahead);
            ahead = null;
        }
    }

    public int heldBytes() {
        return blocks.heldBytes()
                + busyBytes
                + (ahead == null ? 0 : ahead.capacity())
                + (file == null ? 0 : file.heldBytes());
    }

    /** Call it once. */
    public void close() {
        closed = true;
        worker.cancelDeadline(this);
        blocks.clear();
        dropAhead();
        memory.orphanedBytes += busyBytes;
        if (file != null && busyBytes == 0) {
            file.close();
        }
    }
}
