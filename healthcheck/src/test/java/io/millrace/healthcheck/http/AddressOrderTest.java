package io.millrace.healthcheck.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AddressOrderTest {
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
