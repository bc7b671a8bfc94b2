package io.millrace.proxy.net.socket;

import static io.millrace.proxy.net.socket.DatagramBursts.FEW;
import static io.millrace.proxy.net.socket.DatagramBursts.MANY;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DatagramBurstsTest {
    private static final int LONGEST = 100;

    private final RecvByteBufAllocator.ExtendedHandle handle = new DatagramBursts(LONGEST).newHandle();

    /** What each system call has room for, where so many datagrams wait in the kernel when it tells of them. */
    private List<Integer> roomsFor(int waiting) {
        List<Integer> rooms = new ArrayList<>();
        int left = waiting;
        handle.reset(null);
        do {
            ByteBuf buffer = handle.allocate(ByteBufAllocator.DEFAULT);
            int room = buffer.capacity() / LONGEST;
            buffer.release();
            rooms.add(room);
            int taken = Math.min(room, left);
            left -= taken;
            for (int i = 0; i < taken; i++) {
                handle.incMessagesRead(1);
            }
        } while (handle.continueReading());
        handle.readComplete();
        return rooms;
    }

    @Test
    void aDatagramThatComesAloneIsOneSystemCall() {
        assertThat(roomsFor(1)).containsExactly(FEW);
        assertThat(roomsFor(FEW - 1)).containsExactly(FEW);
    }

    @Test
    void aBurstIsReceivedUntilRoomIsLeft() {
        assertThat(roomsFor(FEW + MANY + 1)).containsExactly(FEW, MANY, MANY);
        assertThat(roomsFor(1)).as("the next one").containsExactly(FEW);
    }

    @Test
    void othersHaveTheirTurnInTheMiddleOfAFlood() {
        assertThat(roomsFor(1_000)).containsExactly(FEW, MANY, MANY, MANY, MANY);
    }
}
