package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelConfig;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/**
 * How many datagrams each system call of a bound socket has room for: {@value #FEW} when the kernel tells of some, and then {@value #MANY} as long
 * as all of the room is taken.
 *
 * <p>Threading: a handle belongs to one channel. Limits: after {@value #MOST} others have their turn. For epoll alone, which is level triggered: what
 * was left is told again.
 *
 * <p>Why: Netty's own ways prepare room for many each time, and receive until nothing is left, which is a second system call for each
 * datagram that comes alone. Where clients have one question each that took 6 % of the processor time.
 */
final class DatagramBursts implements RecvByteBufAllocator {

    static final int FEW = 4;
    static final int MANY = 16;
    static final int MOST = 64;

    private final int longestBytes;

    /** @param longestBytes that a datagram may have; the kernel writes to no more of its room than it needs */
    DatagramBursts(int longestBytes) {
        this.longestBytes = longestBytes;
    }

    @Override
    public ExtendedHandle newHandle() {
        return new Counting();
    }

    private final class Counting implements ExtendedHandle {
        private int room;
        private int free;
        private int received;
        private int lastBytes;
        private int attemptedBytes;

        @Override
        public void reset(ChannelConfig config) {
            room = FEW;
            received = 0;
        }

        @Override
        public int guess() {
            return room * longestBytes;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            ByteBuf buffer = allocator.directBuffer(guess());
            free = room;
            room = MANY;
            return buffer;
        }

        @Override
        public void incMessagesRead(int count) {
            free -= count;
            received += count;
        }

        @Override
        public boolean continueReading() {
            return free <= 0 && received < MOST;
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier ignored) {
            return continueReading();
        }

        @Override
        public void readComplete() {
            // The next event begins anew.
        }

        @Override
        public void lastBytesRead(int bytes) {
            lastBytes = bytes;
        }

        @Override
        public int lastBytesRead() {
            return lastBytes;
        }

        @Override
        public void attemptedBytesRead(int bytes) {
            attemptedBytes = bytes;
        }

        @Override
        public int attemptedBytesRead() {
            return attemptedBytes;
        }
    }
}
