package io.millrace.healthcheck.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AddressOrderTest {
    @Test
    void slowAddressesGetTheWholeTimeOnceAllHaveFailed() {
        AddressOrder slow = new AddressOrder();
        List<InetSocketAddress> following = List.of(InetSocketAddress.createUnresolved("b", 1));
        assertThat(slow.share(Duration.ofSeconds(4), following)).hasSeconds(2);
        following.forEach(slow::demote);
        assertThat(slow.share(Duration.ofSeconds(4), following)).hasSeconds(4);
    }

    @Test
    void anAddressThatFailedIsTriedLastButStillTried() {
        AddressOrder order = new AddressOrder();
        var both = List.of(
                InetSocketAddress.createUnresolved("first", 1), InetSocketAddress.createUnresolved("second", 1));
        for (InetSocketAddress failed : both) {
            order.demote(failed);
            assertThat(order.sort(both)).hasSameElementsAs(both).endsWith(failed);
        }
    }
}
