package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CidrTest {

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1/8, '10.0.0.0/8, no bit set behind the prefix'",
        "2001:db8::1/64, '2001:db8:0:0:0:0:0:0/64, no bit set behind the prefix'",
        "10.0.0.0/33, a prefix length of 0..32 after the slash",
        "10.0.0.0/-1, a prefix length of 0..32 after the slash",
        "10.0.0.0/, a prefix length of 0..32 after the slash",
        "10.0.0.0/8/8, a prefix length of 0..32 after the slash",
        "10.0.0.0/+8, a prefix length of 0..32 after the slash",
        "::/129, a prefix length of 0..128 after the slash",
        "::ffff:10.0.0.0/8, a prefix length of 96..128 after the slash",
    })
    void saysWhatItExpectedOfTheBlock(String block, String expected) {
        assertThatThrownBy(() -> Cidr.parse(block))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "localhost",
                "10.0.0/8",
                "010.0.0.0/8",
                "256.0.0.0/8",
                "127.1",
                "[::1]/128",
                "fe80::1%lo",
                "1::2::3",
                "",
                "/8"
            })
    void takesNothingButAddressLiterals(String block) {
        assertThatThrownBy(() -> Cidr.parse(block)).hasMessageContaining("an IP address or block");
    }

    @Test
    void refusesAPrefixLongerThanTheAddress() throws UnknownHostException {
        InetAddress any = InetAddress.getByName("0.0.0.0");
        assertThatThrownBy(() -> new Cidr(any, 33)).hasMessage("prefix length 33 (expected: 0..32)");
        assertThatThrownBy(() -> new Cidr(any, -1)).hasMessage("prefix length -1 (expected: 0..32)");
    }

    @Test
    void isWrittenAsItIsRead() {
        assertThat(Cidr.parse("10.0.0.0/8")).hasToString("10.0.0.0/8");
        assertThat(Cidr.parse(Cidr.parse("2001:db8::/32").toString())).isEqualTo(Cidr.parse("2001:db8::/32"));
    }
}
