package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BitRateTest {
    @ParameterizedTest
    @CsvSource({
        "1Gbit, 1000000000",
        "1.5Gbit, 1500000000",
        "100kbit, 100000",
        "500 Mbit/s, 500000000",
        "500mbit, 500000000",
        "10MBit, 10000000",
        "10Mbps, 10000000",
        "10Gb/s, 10000000000",
        "64_000bit, 64000"
    })
    void readsTheUsualSpellings(String text, long bitsPerSecond) {
        assertThat(BitRate.TYPE.ofText(text)).isEqualTo(bitsPerSecond);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "100M | 100Mbit if it is bits per second, or 800Mbit if it is bytes",
                "1Gb | ambiguous unit",
                "1000000 | ambiguous unit",
                "10MB/s | bytes instead of bits",
                "10MBps | 80Mbit",
                "0bit | out of range",
                "999999999999999Tbit | out of range",
                "-1Mbit | not a bit rate",
                "fast | not a bit rate"
            })
    void refusesWithTheFix(String text, String message) {
        assertThatThrownBy(() -> BitRate.TYPE.ofText(text)).hasMessageContaining(message);
    }

    @Test
    void aFormattedRateReadsBackWithinItsRounding() {
        assertThat(BitRate.format(0)).isEqualTo("0bit");
        assertThat(BitRate.format(999_999_999)).isEqualTo("1Gbit");
        Random random = new Random(1);
        for (int i = 0; i < 1000; i++) {
            long rate = (long) Math.pow(10, 4 + 9 * random.nextDouble());
            assertThat(BitRate.TYPE.ofText(BitRate.format(rate))).isBetween(rate - rate / 1000, rate + rate / 1000);
        }
    }
}
