package io.millrace.proxy.net.tls;

import static io.millrace.proxy.net.tls.TlsFolder.config;
import static io.millrace.proxy.net.tls.TlsFolder.load;
import static io.millrace.proxy.net.tls.TlsFolder.pair;
import static io.millrace.proxy.net.tls.TlsFolder.trusting;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.handler.ssl.OpenSslCertificateCompressionAlgorithm;
import io.netty.handler.ssl.OpenSslCertificateCompressionConfig;
import io.netty.handler.ssl.OpenSslCertificateCompressionConfig.AlgorithmMode;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
class CertificateCompressionTest {

    @Test
    void aClientThatOffersZlibGetsAnUncompressedCertificate(@TempDir Path directory) throws Exception {
        OpenSslCertificateCompressionConfig offer = OpenSslCertificateCompressionConfig.newBuilder()
                .addAlgorithm(new FailingZlib(), AlgorithmMode.Decompress)
                .build();
        try (TlsFolder files = new TlsFolder(directory)) {
            ServerTls tls = load(config(null, files.write("a", Certificates.ecdsa("a.test"))));
            SslContext client =
                    files.client(trusting().option(OpenSslContextOption.CERTIFICATE_COMPRESSION_ALGORITHMS, offer));
            try (EnginePair pair = pair(tls, client, "a.test").connected()) {
                assertThat(pair.client.getSession().getProtocol()).isEqualTo("TLSv1.3");
            }
        }
    }

    /** Fails the handshake if the server compresses its certificate. */
    private static final class FailingZlib implements OpenSslCertificateCompressionAlgorithm {
        @Override
        public int algorithmId() {
            return 1;
        }

        @Override
        public byte[] compress(SSLEngine engine, byte[] certificate) {
            throw new UnsupportedOperationException("the client has no certificate");
        }

        @Override
        public byte[] decompress(SSLEngine engine, int length, byte[] compressed) {
            throw new UnsupportedOperationException("the server compressed its certificate");
        }
    }
}
