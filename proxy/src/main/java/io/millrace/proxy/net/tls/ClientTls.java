package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.probe.ServerNameIndication;
import io.millrace.healthcheck.probe.TlsFallback;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.lang.ref.Reference;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;

/**
 * TLS towards the endpoints of one pool, as of one configuration.
 *
 * <p>Threading: {@link #newEngine} any; {@link #reread} one thread at a time. The files may be read again while it is in use.
 */
public final class ClientTls {

    /** Of connections whose protocol needs no agreement. */
    public static final List<String> NO_OFFER = List.of();

    private final Plan plan;
    private final TlsFallback fallback = new TlsFallback();
    private final Instant heldUntil;
    private volatile ClientMaterial material;

    /**
     * What a pool's TLS is made from.
     *
     * @param http versions of HTTP to offer by ALPN where it is spoken, the preferred first
     * @param relayed protocols that clients may agree on with this node, and whose bytes then go to the pool
     */
    public record Plan(PoolTlsConfig config, List<String> http, Set<String> relayed, Provider provider) {
        public Plan {
            http = List.copyOf(http);
            relayed = Set.copyOf(relayed);
        }

        /** All that may be offered by ALPN, each on connections of its own. */
        Set<List<String>> offers() {
            return Stream.concat(
                            Stream.of(NO_OFFER, http, config.alpn()),
                            relayed.stream().map(List::of))
                    .collect(Collectors.toSet());
        }
    }

    private ClientTls(Plan plan, ClientMaterial material, Instant heldUntil) {
        this.plan = plan;
        this.material = material;
        this.heldUntil = heldUntil;
    }

    /**
     * Reads the files; null when they cannot be used, and then {@code loading} has problems.
     *
     * @param beforeOrNull the same pool's under the configuration before, whose certificate stays if only it is valid
     */
    public static ClientTls loadOrNull(Plan plan, ClientTls beforeOrNull, Loading loading) {
        boolean sameFiles = beforeOrNull != null
                && Objects.equals(
                        beforeOrNull.plan.config().certificate(), plan.config().certificate());
        ClientMaterial material = ClientMaterial.loadOrNull(plan, sameFiles ? beforeOrNull.material : null, loading);
        return material == null || !loading.clean() ? null : new ClientTls(plan, material, loading.heldUntil());
    }

    /** Which endpoints need the JDK's TLS. */
    public TlsFallback fallback() {
        return fallback;
    }

    /** The {@link Loading#heldUntil} of its first load. */
    Instant heldUntil() {
        return heldUntil;
    }

    public Plan plan() {
        return plan;
    }

    /** What to offer where HTTP is going to be spoken, in the version that the endpoint chooses. */
    public List<String> offerOfHttp() {
        return plan.http();
    }

    /**
     * What to offer where the bytes of a client are passed on: what that speaks, so that the endpoint cannot choose anything else.
     *
     * @param agreedOrNull what the client has agreed on with this node; null where the pool has to say it
     */
    public List<String> offerOfBytes(String agreedOrNull) {
        boolean known = agreedOrNull != null && plan.relayed().contains(agreedOrNull);
        return known ? List.of(agreedOrNull) : plan.config().alpn();
    }

    /**
     * The name that an endpoint's certificate must be for: the configured one, else the endpoint's own, else its address.
     *
     * @param hostNameOrNull the endpoint's; null where it has none but its address
     */
    public String expectedName(String hostNameOrNull, InetSocketAddress address) {
        if (plan.config().serverName() != null) {
            return plan.config().serverName();
        }
        if (UnixAddress.isUnix(address)) {
            return UnixAddress.HOST;
        }
        return hostNameOrNull != null ? hostNameOrNull : address.getAddress().getHostAddress();
    }

    /**
     * An engine for a connection to an endpoint, which is verified as configured: a certificate of an authority in force, for {@link
     * #expectedName}. An address is asked for by no name, and verified as an address.
     *
     * <p>Ownership: the engine is the caller's, who releases it where it is reference-counted.
     *
     * @param hostNameOrNull the endpoint's; null where it has none but its address
     * @param offer by ALPN: {@link #offerOfHttp}, {@link #offerOfBytes} or {@link #NO_OFFER}
     */
    public SSLEngine newEngine(
            ByteBufAllocator allocator,
            String hostNameOrNull,
            InetSocketAddress address,
            List<String> offer,
            TlsFallback.Choice choice) {
        String name = expectedName(hostNameOrNull, address);
        ClientMaterial current = material;
        SslContext context = choice == TlsFallback.Choice.USUAL
                ? current.contexts().get(offer)
                : current.jdkContext(plan.config(), offer);
        SSLEngine engine = context.newEngine(allocator, name, address.getPort());
        Reference.reachabilityFence(current);
        ServerNameIndication.set(engine, name);
        return engine;
    }

    /** How long the certificate is good that is shown to endpoints; empty where none is shown. */
    public List<Lifetime> lifetimes() {
        Identity identity = identityOrNull();
        return identity == null ? List.of() : List.of(identity.lifetime());
    }

    ClientMaterial material() {
        return material;
    }

    /** What is shown to endpoints; null for nothing. */
    Identity identityOrNull() {
        return material.identityOrNull();
    }

    /** How the files of what is in force looked before they were read. */
    Map<Path, FileStamp> stamps() {
        return material.stamps();
    }

    /**
     * Reads the files again, and puts what they say in force for connections to come.
     *
     * <p>Errors: problems in {@code loading}, each of a file whose last good content stays in force.
     */
    void reread(Loading loading) {
        ClientMaterial next = material.rereadOrNull(plan, loading);
        if (next != null) {
            material = next;
        }
    }
}
