package io.millrace.proxy.traffic.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TraceParentTest {
    private static final String VALUE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    private final TraceParent parent = new TraceParent();

    private boolean reads(String value) {
        byte[] bytes = ("x" + value + "y").getBytes(ISO_8859_1);
        return parent.read(bytes, 1, bytes.length - 1);
    }

    private String written() {
        byte[] text = new byte[TraceParent.LENGTH];
        parent.write(text);
        return new String(text, ISO_8859_1);
    }

    @Test
    void whatIsReadIsWrittenAgain() {
        assertThat(reads(VALUE)).isTrue();
        assertThat(parent.traceHigh()).isEqualTo(0x4bf92f3577b34da6L);
        assertThat(parent.traceLow()).isEqualTo(0xa3ce929d0e0e4736L);
        assertThat(parent.span()).isEqualTo(0x00f067aa0ba902b7L);
        assertThat(parent.sampled()).isTrue();
        assertThat(written()).isEqualTo(VALUE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-02",
                "00-00000000000000000000000000000001-0000000000000001-00",
                "cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00",
                "cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00-what-comes-later"
            })
    void readsWhatKeepsTheGrammar(String value) {
        assertThat(reads(value)).isTrue();
        assertThat(parent.sampled()).isFalse();
    }

    /** Among them the cases of the test suite that the standard's authors keep. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "00",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-011",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-what-comes-later",
                "00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0g",
                "00-4bf92f3577b34da6a3ce929d0e0e473-00f067aa0ba902b7-001",
                "00-.bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
                "00_4bf92f3577b34da6a3ce929d0e0e4736_00f067aa0ba902b7_01",
                "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
                "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
                "cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01.what-comes-later",
                "0-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01 ",
                "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01,00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
            })
    void refusesEverythingElse(String value) {
        assertThat(reads(value)).isFalse();
    }
}
