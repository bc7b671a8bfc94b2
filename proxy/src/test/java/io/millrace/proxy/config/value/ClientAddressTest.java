package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientAddressTest {

    @ParameterizedTest
    @CsvSource({
        "0:0:0:0:0:0:0:1, [::1]:80",
        "0:0:0:0:0:0:0:0, [::]:80",
        "2001:DB8:0:1:1:1:1:1, [2001:db8:0:1:1:1:1:1]:80",
        "2001:db8:0:0:1:0:0:1, [2001:db8::1:0:0:1]:80",
        "2001:0:0:1:0:0:0:1, [2001:0:0:1::1]:80",
        "::ffff:192.0.2.1, 192.0.2.1:80"
    })
    void followsRfc5952(String address, String expected) {
        assertThat(ClientAddress.textWithPort(new InetSocketAddress(IpLiteral.parseOrNull(address), 80)))
                .isEqualTo(expected);
    }

    @Test
    void agreesWithNettyOnEveryPatternOfZeroGroups() {
        for (int pattern = 0; pattern < 256; pattern++) {
            Random random = new Random(pattern);
            byte[] bytes = new byte[16];
            for (int group = 0; group < 8; group++) {
                if (((pattern >> group) & 1) != 0) {
                    bytes[2 * group + random.nextInt(2)] = (byte) (1 + random.nextInt(255));
                }
            }
            InetAddress address = IpLiteral.ofBytes(bytes);

            assertThat(ClientAddress.text(address)).isEqualTo(NetUtil.toAddressString(address));
        }
    }
}
