package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SocketMemoryTest {
    @ParameterizedTest
    @CsvSource({
        // budget, use and recent traffic in MiB; buffer in KiB
        "2048, 0,    1,    256",
        "2048, 0,    7,    1024",
        "2048, 0,    1000, 4096",
        "32,   0,    1000, 256",
        "2048, 1025, 1000, 0"
    })
    void speedEarnsALargerBufferWhileTheBudgetHasRoom(long budgetMib, long usedMib, long recentMib, long bufferKib) {
        SocketMemory memory = new SocketMemory(() -> budgetMib << 20);
        memory.add(false, usedMib << 20);

        assertThat(memory.fastTransferBytes(recentMib << 20)).isEqualTo(bufferKib << 10);
    }

    @ParameterizedTest
    @CsvSource({
        // MiB in use, round trip in microseconds, limit
        "0,  20,     262144",
        "0,  1000,   2500000",
        "0,  100000, 33554432",
        "65, 20,     5000",
        "65, 100000, 25000000"
    })
    void aLongRoundTripGetsALargeBufferEvenIfMemoryIsShort(long usedMib, long roundTripMicros, long limitBytes) {
        SocketMemory memory = new SocketMemory(() -> 128L << 20);
        memory.add(false, usedMib << 20);

        assertThat(memory.receiveLimitBytes(roundTripMicros)).isEqualTo(limitBytes);
    }
}
