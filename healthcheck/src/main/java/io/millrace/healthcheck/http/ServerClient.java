package io.millrace.healthcheck.http;

import java.io.IOException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SchemePortResolver;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClientBuilder;
import org.apache.hc.client5.http.impl.io.DefaultHttpClientConnectionOperator;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.io.HttpClientConnectionOperator;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.io.SocketConfig;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Apache HttpClient, configured for one {@link Server}. Threading: any thread; it starts none. */
@NullMarked
final class ServerClient {
    /** For a spare connection to a server that is still in use. A firewall may forget it later. */
    private static final TimeValue MAX_IDLE = TimeValue.ofSeconds(30);

    final PoolingHttpClientConnectionManager pool;
    final CloseableHttpClient http;
    private final @Nullable SSLContext tls;

    ServerClient(Server server) {
        tls = server.trusted().isEmpty() ? server.tls() : TrustedCas.context(server.trusted());
        // An interrupt ends a call only on the socket of a channel.
        var operator =
                new DefaultHttpClientConnectionOperator(
                        socks -> SocketChannel.open().socket(),
                        null,
                        null,
                        scheme -> scheme.equals("https") ? this::secure : null) {
                    @Override
                    protected void onAfterSocketConnect(HttpContext context, HttpHost host) {
                        ((Attempt) context).onConnected();
                    }
                };
        // The pool's own constructors differ between versions of HttpClient.
        var builder = new PoolingHttpClientConnectionManagerBuilder() {
            @Override
            protected HttpClientConnectionOperator createConnectionOperator(
                    SchemePortResolver ports, DnsResolver names, TlsSocketStrategy strategy) {
                return operator;
            }
        };
        pool = builder.setTlsSocketStrategy(this::secure)
                .setConnectionFactory(unbound -> new UnloggedConnection())
                .build();
        // Each call blocks a thread, so the callers limit the connections.
        pool.setMaxTotal(Integer.MAX_VALUE);
        pool.setDefaultMaxPerRoute(Integer.MAX_VALUE);
        pool.setDefaultSocketConfig(SocketConfig.custom()
                .setSoTimeout(Timeout.DISABLED)
                .setSoKeepAlive(false)
                .build());
        pool.setDefaultConnectionConfig(ConnectionConfig.custom()
                .setConnectTimeout(
                        Timeout.ofMilliseconds(server.connectTimeout().toMillis()))
                .setValidateAfterInactivity(TimeValue.ZERO_MILLISECONDS)
                .build());
        http = HttpClientBuilder.create()
                .setConnectionManager(pool)
                .setRoutePlanner((target, context) -> ((Attempt) context).route())
                .setRequestExecutor(new Attempt.Sender())
                .setKeepAliveStrategy((response, context) -> MAX_IDLE)
                .setDefaultRequestConfig(RequestConfig.custom()
                        .setAuthenticationEnabled(false)
                        .setProtocolUpgradeEnabled(false)
                        .build())
                .setDefaultAuthSchemeRegistry(name -> null)
                .setDefaultCookieSpecRegistry(name -> null)
                .setUserAgent("millrace")
                .disableAuthCaching()
                .disableAutomaticRetries()
                .disableConnectionState()
                .disableContentCompression()
                .disableCookieManagement()
                .disableRedirectHandling()
                .build();
    }

    private SSLSocket secure(Socket socket, String name, int port, Object config, HttpContext context)
            throws IOException {
        try {
            var strategy =
                    new DefaultClientTlsStrategy(
                            tls == null ? SSLContext.getDefault() : tls, HostnameVerificationPolicy.BUILTIN, null) {
                        @Override
                        protected void initializeSocket(SSLSocket secured) {
                            // By itself, the JDK sends only a name that has a dot.
                            if (!name.matches("[0-9.]+|.*:.*")) {
                                SSLParameters parameters = secured.getSSLParameters();
                                parameters.setServerNames(List.of(new SNIHostName(name)));
                                secured.setSSLParameters(parameters);
                            }
                        }
                    };
            return strategy.upgrade(socket, name, port, config, context);
        } catch (NoSuchAlgorithmException badTrustStore) {
            throw new SSLException(badTrustStore);
        }
    }
}
