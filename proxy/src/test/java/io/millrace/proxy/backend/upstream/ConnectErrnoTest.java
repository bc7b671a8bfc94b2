package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.healthcheck.errno.Errno;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.net.BindException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.nio.channels.UnsupportedAddressTypeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Connect errors are classified by errno, in any language. */
class ConnectErrnoTest {

    @ParameterizedTest
    @CsvSource({
        "111, Verbindungsaufbau abgelehnt, REFUSED",
        "111, Too many open files, REFUSED",
        "99, Die angeforderte Adresse kann nicht zugewiesen werden, NO_SOURCE_ADDRESS",
        "97, Die Adressfamilie wird nicht unterstuetzt, NO_SOURCE_ADDRESS",
        "24, Zu viele offene Dateien, OUT_OF_RESOURCES",
        "105, Kein Hauptspeicher, OUT_OF_RESOURCES",
        "110, Die Wartezeit ist abgelaufen, TIMED_OUT",
        "1, Die Operation ist nicht erlaubt, UNREACHABLE",
        "22, Das Argument ist ungueltig, UNREACHABLE",
    })
    void theNumberOfANativeTransportDecides(int number, String text, ConnectFailure expected) {
        var cause = new ConnectException("connect(..) failed with error(-" + number + "): " + text);
        assertThat(ConnectFailure.of(cause)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"23, ENFILE", "24, EMFILE", "98, EADDRINUSE", "103, ECONNABORTED", "104, ECONNRESET"})
    void aJdkMessageIsMappedBackThroughTheCLibrary(int number, Errno expected) {
        assumeTrue(Epoll.isAvailable(), "needs Netty's native library");
        String printed = Errors.newIOException("", -number).getMessage();
        String strerror = printed.substring(printed.indexOf("): ") + 3);
        assertThat(Errno.of(new ChannelException("wrapped", new SocketException(strerror))))
                .isEqualTo(expected);
    }

    @Test
    void theExceptionTypeDecidesWhenNothingElseDoes() {
        assertThat(ConnectFailure.of(new ConnectException("?"))).isEqualTo(ConnectFailure.REFUSED);
        assertThat(ConnectFailure.of(new NoRouteToHostException())).isEqualTo(ConnectFailure.UNREACHABLE);
        assertThat(ConnectFailure.of(new BindException("?"))).isEqualTo(ConnectFailure.NO_SOURCE_ADDRESS);
        assertThat(ConnectFailure.of(new UnsupportedAddressTypeException()))
                .isEqualTo(ConnectFailure.NO_SOURCE_ADDRESS);
        assertThat(ConnectFailure.of(new ChannelException("?", new SocketException("?"))))
                .isEqualTo(ConnectFailure.OUT_OF_RESOURCES);
    }
}
