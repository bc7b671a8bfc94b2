package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransparentBindingTest {

    @ParameterizedTest
    @CsvSource({
        "192.0.2.7, 10.0.0.5, true",
        "2001:db8::7, fd00::5, true",
        "127.0.0.2, 127.0.0.1, true",
        "192.0.2.7, fd00::5, false",
        "2001:db8::7, 10.0.0.5, false",
        "10.0.0.5, 10.0.0.5, false",
        "127.0.0.1, 10.0.0.5, false",
        "0.0.0.0, 10.0.0.5, false",
        "ff02::1, fd00::5, false",
        "fe80::1, fd00::5, false"
    })
    void usesOnlyAClientAddressToWhichAReplyCanReturn(String client, String endpoint, boolean used) {
        InetAddress source = IpLiteral.parseOrNull(client);

        assertThat(SocketBinding.transparentOrNull(source, IpLiteral.parseOrNull(endpoint)))
                .isEqualTo(used ? new SocketBinding(source, null, 0, true) : null);
    }
}
