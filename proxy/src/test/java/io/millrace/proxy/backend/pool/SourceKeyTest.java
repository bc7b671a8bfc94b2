package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.balance.HashKey;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;

class SourceKeyTest {

    private static long source(String address) throws UnknownHostException {
        return SourceKey.of(InetAddress.getByName(address)).hash();
    }

    @Test
    void anIpv6ClientKeepsItsKeyInItsNetworkAndAnIpv4ClientIsAllOfItsAddress() throws Exception {
        assertThat(source("2001:db8:1:2::1")).isEqualTo(source("2001:db8:1:2:ffff:1:2:3"));
        assertThat(source("2001:db8:1:2::1")).isNotEqualTo(source("2001:db8:1:3::1"));
        assertThat(source("10.0.0.1")).isNotEqualTo(source("10.0.0.2"));
        assertThat(source("10.0.0.1")).isEqualTo(source("::ffff:10.0.0.1"));
    }

    @Test
    void addressesAreReadMostSignificantByteFirst() throws Exception {
        assertThat(source("192.0.2.1")).isEqualTo(HashKey.ofIpv4(0xC0000201));
        assertThat(source("2001:db8::1")).isEqualTo(HashKey.ofIpv6(0x20010db8_00000000L));
    }
}
