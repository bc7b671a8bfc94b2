package io.millrace.healthcheck.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.probe.TlsFallback.Choice;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.Certificate;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class TlsFallbackTest {
    private static final InetSocketAddress SERVER = server(0);

    private final TlsFallback fallback = new TlsFallback();

    private static InetSocketAddress server(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    private static SSLSession showing(Algorithm key) throws Exception {
        Certificate[] chain = new CertificateBuilder()
                .algorithm(key)
                .subject("CN=a")
                .setIsCertificateAuthority(true)
                .buildSelfSigned()
                .getCertificatePath();
        return (SSLSession) Proxy.newProxyInstance(
                TlsFallbackTest.class.getClassLoader(), new Class<?>[] {SSLSession.class}, (_, _, _) -> chain);
    }

    @Test
    void theJdkIsRefusedForAnOrdinaryKeyEvenIfTheServerNeededItBefore() throws Exception {
        fallback.onSuccess(Choice.JDK_TRIAL, SERVER, showing(Algorithm.ed25519));
        assertThat(fallback.first(SERVER)).isEqualTo(Choice.JDK);
        SSLSession ordinary = showing(Algorithm.ecp256);
        assertThatThrownBy(() -> fallback.onSuccess(Choice.JDK, SERVER, ordinary))
                .isInstanceOf(SSLException.class);
    }

    @Test
    void aServerThatKeepsFailingGetsEachChoiceOnceAndIsForgotten() throws Exception {
        fallback.onSuccess(Choice.JDK_TRIAL, SERVER, showing(Algorithm.ed25519));
        SSLException alert = new SSLException("HANDSHAKE_FAILURE");
        assertThat(fallback.onFailure(Choice.JDK, SERVER, alert)).isEqualTo(Choice.USUAL);
        assertThat(fallback.first(SERVER)).isEqualTo(Choice.USUAL);
        assertThat(fallback.onFailure(Choice.USUAL, SERVER, alert)).isEqualTo(Choice.JDK_TRIAL);
        assertThat(fallback.onFailure(Choice.JDK_TRIAL, SERVER, alert)).isNull();
    }

    @Test
    void aFullTableStartsAgain() throws Exception {
        SSLSession edwards = showing(Algorithm.ed25519);
        for (int port = 0; port <= TlsFallback.MAX_SERVERS; port++) {
            fallback.onSuccess(Choice.JDK_TRIAL, server(port), edwards);
        }
        assertThat(fallback.first(SERVER)).isEqualTo(Choice.USUAL);
        assertThat(fallback.first(server(TlsFallback.MAX_SERVERS))).isEqualTo(Choice.JDK);
    }
}
