package io.millrace.proxy.traffic.client;

import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.PresentedCertificates;
import io.millrace.proxy.net.tls.TlsFacts;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

/**
 * The client of one connection, as logs, access rules and backends are to know it.
 *
 * <p>Threading: the connection's worker.
 */
public final class Client {

    private static final byte[] NO_LINES = new byte[0];

    private final TcpSocket socket;
    private final InetSocketAddress address;
    private final InetSocketAddress localAddress;
    private final TlsFacts tls;
    private final ProxyTlvs told;
    private final String tlsSession;
    private byte[] addressText;
    private SourceKey sourceKey;

    private Client(
            TcpSocket socket,
            InetSocketAddress address,
            InetSocketAddress localAddress,
            TlsFacts tls,
            ProxyTlvs told,
            String tlsSession) {
        this.socket = socket;
        this.told = told;
        this.address = address;
        this.localAddress = localAddress;
        this.tls = tls;
        this.tlsSession = tlsSession;
    }

    /** The client at the other end of {@code socket}. */
    public static Client of(TcpSocket socket) {
        return new Client(socket, socket.remoteAddress(), null, null, ProxyTlvs.NONE, "");
    }

    /** A client at {@code address} that connected to {@code localAddress}, and of whose socket nobody asks anything. */
    public static Client of(InetSocketAddress address, InetSocketAddress localAddress) {
        return new Client(null, address, localAddress, null, ProxyTlvs.NONE, "");
    }

    /** The same client by what a proxy in front tells of it, which are addresses at least. */
    public Client restored(ProxyHeader header) {
        return new Client(socket, header.source(), header.destination(), tls, header.tlvs(), tlsSession);
    }

    /** What {@link #restored} needs to describe this client in another process. */
    public ProxyHeader asHeader() {
        return new ProxyHeader(address, localAddress(), told);
    }

    /** The same client, of which is known what its handshake with this node has found out. */
    public Client secured(TlsFacts facts) {
        return new Client(socket, address, localAddress, facts, told, tlsSession);
    }

    /** The same client, which wants to go on with a session of TLS behind this node; each byte of its id is one character. */
    public Client resuming(String sessionId) {
        return new Client(socket, address, localAddress, tls, told, sessionId);
    }

    public InetSocketAddress address() {
        return address;
    }

    /** The other end of its TCP connection, whatever a PROXY header says; null without one, as over QUIC. */
    public InetSocketAddress peerOrNull() {
        return socket == null ? null : socket.remoteAddress();
    }

    /** The address it connected to; null once its connection is closed, if nobody has asked before. */
    public InetSocketAddress localAddress() {
        return localAddress == null ? socket.localAddress() : localAddress;
    }

    /** The port on which it was accepted, whatever a PROXY header says; 0 where that is unknown, as for {@link #localAddress}. */
    public int listenerPort() {
        InetSocketAddress local = listenerAddress();
        return local == null ? 0 : local.getPort();
    }

    /** The address of {@link #listenerPort}; null where that is unknown. */
    InetSocketAddress listenerAddress() {
        return socket == null ? localAddress : socket.localAddress();
    }

    /** Its address as what endpoints are chosen and sessions found by. */
    public SourceKey sourceKey() {
        if (sourceKey == null) {
            sourceKey = SourceKey.of(address.getAddress());
        }
        return sourceKey;
    }

    /** Its IP address as text. Ownership: shared, not to be changed. */
    public byte[] addressText() {
        if (addressText == null) {
            // An access list needs no text, and has a new real client for each request.
            addressText = ClientAddress.text(address.getAddress()).getBytes(StandardCharsets.US_ASCII);
        }
        return addressText;
    }

    /** The session of TLS that it wants to go on with behind this node; empty for none, or where nobody has asked. */
    public String tlsSession() {
        return tlsSession;
    }

    /** Whether it speaks TLS, which ended here or, as a proxy in front tells, there. */
    public boolean secure() {
        return tls != null || told.overTls();
    }

    /** What its handshake has found out; null where TLS did not end here. */
    public TlsFacts tlsOrNull() {
        return tls;
    }

    /** The protocol that it has agreed on with this node by ALPN; null for none. */
    public String agreedOrNull() {
        return tls == null ? null : tls.protocolOrNull();
    }

    /**
     * Lines for the heads of its requests that tell of its certificate; empty where it was not asked for one. Ownership: shared,
     * not to be changed.
     */
    public byte[] certificateLines() {
        return tls == null ? NO_LINES : tls.certificateLines();
    }

    /** The memory of what the client can make large: PROXY header extensions and its certificate. */
    public int heldBytes() {
        PresentedCertificates presented = tls == null ? null : tls.presentedOrNull();
        return told.heldBytes() + certificateLines().length + (presented == null ? 0 : presented.heldBytes());
    }

    /** The header that tells an endpoint of this client before what the client itself says; null where none is sent. */
    public byte[] relayHeaderOrNull(SendProxy version) {
        return headerOrNull(version, true);
    }

    /** The header that tells an endpoint of this client before a request that is said anew; null where none is sent. */
    public byte[] requestHeaderOrNull(SendProxy version) {
        return headerOrNull(version, false);
    }

    /** What its own handshake has found out, and beyond that what a proxy in front told. */
    private ProxyTlvs told() {
        return tls == null ? told : ProxyTlvs.of(tls).or(told);
    }

    private byte[] headerOrNull(SendProxy version, boolean sameBytes) {
        return switch (version) {
            case OFF -> null;
            case V1 -> ProxyHeaderWriter.v1(address, destinationOrNull());
            case V2 -> ProxyHeaderWriter.v2(address, destinationOrNull(), sameBytes ? told() : told().withoutAlpn());
        };
    }

    /** A Unix socket has no port, and receivers refuse port 0. The header then has no addresses. */
    private InetSocketAddress destinationOrNull() {
        InetSocketAddress local = localAddress();
        return local == null || local.getPort() == 0 ? null : local;
    }

    /** Its address with port, as logs have it. */
    @Override
    public String toString() {
        return ClientAddress.textWithPort(address);
    }
}
