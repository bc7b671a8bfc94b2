package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.lang.ref.Reference;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * TLS towards the endpoints of one pool, as of one configuration.
 *
 * <p>Threading: {@link #newEngine} any; {@link #reread} one thread at a time. The files may be read again while it is in use.
 */
public final class ClientTls {

    /** Of connections whose protocol needs no agreement. */
    public static final List<String> NO_OFFER = List.of();

    private final Plan plan;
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

    private ClientTls(Plan plan, ClientMaterial material) {
        this.plan = plan;
        this.material = material;
    }

    /** Reads the files; null when they cannot be used, and then {@code loading} has problems. */
    public static ClientTls loadOrNull(Plan plan, Loading loading) {
        ClientMaterial material = ClientMaterial.loadOrNull(plan, null, loading);
        return material == null ? null : new ClientTls(plan, material);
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
            ByteBufAllocator allocator, String hostNameOrNull, InetSocketAddress address, List<String> offer) {
        String name = expectedName(hostNameOrNull, address);
        ClientMaterial current = material;
        SSLEngine engine = current.contexts().get(offer).newEngine(allocator, name, address.getPort());
        Reference.reachabilityFence(current);
        boolean isAddress = NetUtil.isValidIpV4Address(name) || NetUtil.isValidIpV6Address(name);
        if (!isAddress) {
            askFor(name, engine);
        }
        return engine;
    }

    /** Errors: those of {@link SNIHostName}, which takes no underscore for one; the engine is gone then. */
    private static void askFor(String name, SSLEngine engine) {
        try {
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(name)));
            engine.setSSLParameters(parameters);
        } catch (RuntimeException e) {
            ReferenceCountUtil.release(engine);
            throw e;
        }
    }

    /** How long the certificate is good that is shown to endpoints; empty where none is shown. */
    public List<Lifetime> lifetimes() {
        Identity identity = identityOrNull();
        return identity == null ? List.of() : List.of(Lifetime.of(identity));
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
        ClientMaterial next = ClientMaterial.loadOrNull(plan, material, loading);
        if (next != null) {
            material = next;
        }
    }
}
