package io.millrace.proxy.traffic.tap;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.tap.ClientTraffic.Order;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
final class ClientTableTest {

    private static InetAddress address(int number) {
        return IpLiteral.ofBytes(ByteBuffer.allocate(4).putInt(number).array());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void findsHeavyClientsThatComeLateAmongVeryManyLightOnes(long seed) {
        Random random = new Random(seed);
        List<ClientTable> workers = List.of(new ClientTable(Order.BYTES), new ClientTable(Order.BYTES));
        Map<String, Long> model = new HashMap<>();
        for (int i = 0; i < 100_000; i++) {
            // The light ones fill the tables first, and each of their requests is larger.
            boolean heavy = i > 50_000 && random.nextInt(50) == 0;
            InetAddress client = address(heavy ? random.nextInt(5) : 5 + random.nextInt(1 << 30));
            long bytes = heavy ? 1 + random.nextInt(50) : 51 + random.nextInt(50);
            workers.get(random.nextInt(2)).add(client, 1, 0, bytes, 0);
            model.merge(client.getHostAddress(), bytes, Long::sum);
        }
        ClientTable sum = new ClientTable(Order.BYTES);
        for (ClientTable worker : workers) {
            assertThat(worker.top(Integer.MAX_VALUE).clients()).hasSizeLessThanOrEqualTo(ClientTable.MAX_CLIENTS);
            sum.merge(worker.top(100));
        }
        ClientTable.Top top = sum.top(5);

        long total = model.values().stream().mapToLong(Long::longValue).sum();
        assertThat(top.total()).isEqualTo(new ClientTraffic(null, 100_000, 0, total, 0));
        assertThat(top.undercount()).isBetween(1L, total / 2048);
        assertThat(top.clients())
                .as("seed %d", seed)
                .allSatisfy(client -> assertThat(model.get(client.address()))
                        .isBetween(client.bytes(), client.bytes() + top.undercount()))
                .map(ClientTraffic::address)
                .containsExactlyInAnyOrder("0.0.0.0", "0.0.0.1", "0.0.0.2", "0.0.0.3", "0.0.0.4");
    }

    @Test
    void theAddressesOfOneIpv6NetworkAreOneClient() {
        ClientTable one = new ClientTable(Order.REQUESTS);
        ClientTable other = new ClientTable(Order.REQUESTS);
        one.add(IpLiteral.parseOrNull("2001:db8::1"), 4, 0, 0, 0);
        one.add(IpLiteral.parseOrNull("2001:db8::2"), 4, 0, 0, 0);
        one.add(IpLiteral.parseOrNull("2001:db8:0:1::1"), 2, 0, 0, 0);
        other.add(IpLiteral.parseOrNull("2001:db8:0:1::2"), 2, 0, 0, 0);
        one.add(IpLiteral.parseOrNull("2001:db8:0:2::1"), 1, 0, 0, 0);
        other.add(IpLiteral.parseOrNull("2001:db8:0:2::1"), 1, 0, 0, 0);
        other.merge(one.top(10));

        assertThat(other.top(10).clients())
                .containsExactly(
                        new ClientTraffic("2001:db8::/64", 8, 0, 0, 0),
                        new ClientTraffic("2001:db8:0:1::/64", 4, 0, 0, 0),
                        new ClientTraffic("2001:db8:0:2::1", 2, 0, 0, 0));
        assertThat(other.top(10).undercount()).isZero();
    }
}
