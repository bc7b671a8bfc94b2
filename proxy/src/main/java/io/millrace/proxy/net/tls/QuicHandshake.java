package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.hello.ServerName;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.quic.QuicSslEngine;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The TLS handshake of one QUIC connection. Threading: the connection's worker. */
@NullMarked
public final class QuicHandshake {
    /** Netty does not show the client's signature algorithms. Browsers accept these curves. */
    private static final Set<EcCurve> CURVES = Set.of(EcCurve.P256, EcCurve.P384);

    private final ServerTls tls;
    private final QuicSslEngine engine;
    private final @Nullable Trust trust;
    private @Nullable String serverName;
    private boolean refused;
    private boolean heard;
    private boolean lacksCertificate;

    public QuicHandshake(ServerTls tls, ByteBufAllocator allocator) {
        this.tls = tls;
        QuicContext context = tls.quic();
        this.trust = context.trust;
        this.engine = context.newEngine(allocator, this);
    }

    public QuicSslEngine engine() {
        return engine;
    }

    /** Takes the SNI name as the client sent it. */
    public void onServerName(@Nullable String sent) {
        String normal = sent == null ? "" : ServerName.normalOrNull(sent);
        refused |= normal == null;
        serverName = normal == null || normal.isEmpty() ? null : normal;
    }

    /** Makes the handshake fail before it costs a signature. */
    public void refuse() {
        refused = true;
    }

    @Nullable
    Identity chooseCertificate() {
        // The client then falls back to TCP.
        refused |= tls.needsTcp(serverName);
        Identity chosen = refused ? null : tls.identityOrNull(serverName, CURVES);
        heard = true;
        lacksCertificate = !refused && chosen == null;
        return chosen;
    }

    /** Whether a whole ClientHello has arrived. */
    public boolean heard() {
        return heard;
    }

    public boolean lacksCertificate() {
        return lacksCertificate;
    }

    public @Nullable String serverName() {
        return serverName;
    }

    /** As {@link TlsFacts#of}, once the handshake is done. */
    public TlsFacts facts() throws SSLException {
        return TlsFacts.of(tls, trust, engine, serverName, WallClock.source().instant());
    }
}
