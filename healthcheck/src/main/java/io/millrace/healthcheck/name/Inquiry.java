package io.millrace.healthcheck.name;

import io.millrace.healthcheck.probe.Wire;
import io.netty.channel.ChannelFactory;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.resolver.dns.DnsNameResolverChannelStrategy;
import io.netty.resolver.dns.NoopAuthoritativeDnsServerCache;
import io.netty.resolver.dns.NoopDnsCache;
import io.netty.resolver.dns.NoopDnsCnameCache;
import io.netty.resolver.dns.SequentialDnsServerAddressStreamProvider;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;

/**
 * One way of asking: these servers, this policy, this hosts file.
 *
 * <p>Threading: the event loop of its {@link Wire}. Ownership: closed by whoever made it.
 */
final class Inquiry {

    /** More than a query allows, because some servers ignore the size that it gives. */
    private static final int MAX_DATAGRAM_BYTES = 8192;

    private final NamePolicy policy;
    private final SystemNames system;
    private final List<InetSocketAddress> servers;
    private final DnsNameResolver resolver;

    /** At the server that gave the latest addresses, so that a fallback lookup does not wait for a dead one again. */
    private ServerCursor answering;

    Inquiry(Wire wire, NamePolicy policy, SystemNames system) {
        this.policy = policy;
        this.system = system;
        this.servers = policy.servers().isEmpty() ? system.servers() : policy.servers();
        this.resolver = newResolver(wire);
        this.answering = new ServerCursor(resolver, servers);
    }

    /*
     * The library transports: it matches answers to questions, takes a fresh socket for each question, so that a forger has to
     * guess a port as well, and goes over to TCP. What servers to ask, what an answer means and how long it holds is decided
     * here, since the library tells nobody how long its answers hold.
     */
    private DnsNameResolver newResolver(Wire wire) {
        ChannelFactory<DatagramChannel> datagrams = wire.datagrams()::get;
        ChannelFactory<SocketChannel> sockets = wire.sockets()::get;
        return new DnsNameResolverBuilder(wire.loop())
                .datagramChannelFactory(datagrams)
                .socketChannelFactory(sockets)
                .datagramChannelStrategy(DnsNameResolverChannelStrategy.ChannelPerResolution)
                .queryTimeoutMillis(policy.timeout().toMillis())
                .maxPayloadSize(MAX_DATAGRAM_BYTES)
                .optResourceEnabled(false)
                .nameServerProvider(new SequentialDnsServerAddressStreamProvider(servers))
                .hostsFileEntriesResolver((name, types) -> null)
                .searchDomains(List.of())
                .ndots(1)
                .resolveCache(NoopDnsCache.INSTANCE)
                .cnameCache(NoopDnsCnameCache.INSTANCE)
                .authoritativeDnsServerCache(NoopAuthoritativeDnsServerCache.INSTANCE)
                .build();
    }

    NamePolicy policy() {
        return policy;
    }

    boolean isOf(NamePolicy otherPolicy, SystemNames otherSystem) {
        return policy.equals(otherPolicy) && system.equals(otherSystem);
    }

    /**
     * Resolves a name; {@code whenDone} is told once, maybe within this call.
     *
     * @param resolvedAs the full name that last had addresses; null for none
     */
    void ask(String name, String resolvedAs, NamePolicy.Families families, Consumer<Resolution.Result> whenDone) {
        String withoutDot = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
        Answer inHosts = system.hostsOrNull(system.hosts4(), withoutDot);
        if (inHosts != null) {
            whenDone.accept(new Resolution.Result(name, inHosts, system.hostsOrNull(system.hosts6(), withoutDot)));
            return;
        }
        List<String> domains = policy.search() == null ? system.search() : policy.search();
        SearchList candidates = SearchList.of(name, domains, resolvedAs);
        ServerCursor cursor = new ServerCursor(resolver, servers);
        Consumer<Resolution.Result> remember = result -> answering = result.usable() ? cursor : answering;
        new Resolution(cursor, candidates, families, remember.andThen(whenDone)).start();
    }

    /** Looks up the family that is not preferred, for a name that has resolved as {@code fullName}. */
    void askFallback(String fullName, NamePolicy.Families families, Consumer<Answer> whenDone) {
        DnsRecordType type = families == NamePolicy.Families.IPV6_FIRST ? DnsRecordType.A : DnsRecordType.AAAA;
        new Lookup(answering.copy(), answering.cycleLength(), fullName, type, whenDone).start();
    }

    void close() {
        resolver.close();
    }
}
