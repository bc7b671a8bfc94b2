package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

final class SlotCountsTest {
    private static final InetSocketAddress ADDRESS = new InetSocketAddress(InetAddress.getLoopbackAddress(), 80);

    private final SlotCounts counts = new SlotCounts();

    @Test
    void aFrozenCountChangesOnlyUnderTheMonitor() {
        counts.add(ADDRESS, 1);
        assertThat(counts.tryAcquire(ADDRESS, 2)).isTrue();
        assertThat(counts.tryAcquire(ADDRESS, 2)).isFalse();
        assertThat(counts.freeze(ADDRESS)).isEqualTo(2);
        assertThat(counts.tryRelease(ADDRESS)).isFalse();
        counts.add(ADDRESS, -1);
        assertThat(counts.tryAcquire(ADDRESS, 2)).isFalse();
        counts.thaw(ADDRESS);
        assertThat(counts.tryRelease(ADDRESS)).isTrue();
        assertThat(counts.freeze(ADDRESS)).isZero();
    }

    @Test
    void aCountInUseIsNotRemoved() {
        counts.add(ADDRESS, 1);
        counts.removeUnused();
        assertThat(counts.freeze(ADDRESS)).isOne();
    }
}
