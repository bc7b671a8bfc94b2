package io.millrace.healthcheck.name;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.name.NamePolicy.Families;
import io.millrace.healthcheck.name.NameServer.Mind;
import io.millrace.healthcheck.name.NameServer.Reply;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.testing.Await;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Search lists, faulty name servers and early lookups. No TTL ends during a test, and the system files are private. */
final class ResolutionIT {
    private static final String IPV6 = "2001:db8:0:0:0:0:0:1";
    private static final Reply SERVFAIL = Reply.code(DnsResponseCode.SERVFAIL);

    private final ResolverLoop loop = new ResolverLoop();
    private final Map<String, List<String>> zone = new ConcurrentHashMap<>();
    private final Queue<String> queries = new ConcurrentLinkedQueue<>();
    private final NameServer server = new NameServer(loop, this::fromZone);
    private final AtomicLong clock = new AtomicLong();
    private List<InetSocketAddress> servers = List.of(server.address());
    private Duration negativeTtl = Duration.ofMinutes(10);
    private Duration hold = Duration.ZERO;
    private Path resolvConf;
    private Path hosts;
    private Names names;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        resolvConf = Files.writeString(directory.resolve("resolv.conf"), "search one.test two.test\noptions ndots:5\n");
        hosts = directory.resolve("hosts");
        Wire wire = new Wire(loop, NioSocketChannel::new, NioDatagramChannel::new);
        names = new Names(wire, clock::get, 1, new NoListener(), new SystemFiles(resolvConf, hosts));
    }

    @AfterEach
    void stop() {
        names.stop();
        server.close();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void searchesInOrderAfterNxdomainAndNodata() throws Exception {
        zone.put("api.one.test", List.of());
        zone.put("api.two.test", List.of("10.0.0.2"));
        assertThat(resolve("api")).containsExactly("10.0.0.2");
        assertThat(queries.stream().distinct()).containsExactly("api", "api.one.test", "api.two.test");
    }

    @Test
    void neverSearchesForANameThatHasResolvedAsWritten() throws Exception {
        zone.put("api", List.of("10.0.0.1"));
        zone.put("api.one.test", List.of("10.0.0.2"));
        assertThat(resolve("api")).containsExactly("10.0.0.1");
        zone.remove("api");
        resolve("api");
        awaitLost("api");
        assertThat(addresses("api")).containsExactly("10.0.0.1");
        assertThat(queries).containsOnly("api");
    }

    @Test
    void neverSearchesForANameWithAFinalDot() throws Exception {
        zone.put("api.one.test", List.of("10.0.0.2"));
        assertThat(resolve("api.")).isEmpty();
        assertThat(queries).containsOnly("api");
        assertThat(resolve("api.one.test.")).containsExactly("10.0.0.2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"api", "api.one.test"})
    void stopsSearchingAtAServerFailure(String failing) throws Exception {
        zone.put("api.two.test", List.of("10.0.0.2"));
        server.think((name, type, tcp) -> name.equals(failing) ? SERVFAIL : fromZone(name, type, tcp));
        assertThat(resolve("api")).isEmpty();
    }

    @Test
    void followsASearchedNameWhileTheUpstreamResolverIsDown() throws Exception {
        zone.put("api.two.test", List.of("10.0.0.2"));
        resolve("api");
        server.think((name, type, tcp) -> name.equals("api") ? SERVFAIL : fromZone(name, type, tcp));
        zone.put("api.two.test", List.of("10.0.0.3"));
        resolve("api");
        awaitAddresses("api", "10.0.0.3");
    }

    @Test
    void doesNotMoveOnToALaterDomainWhenARecordDisappears() throws Exception {
        zone.put("api.one.test", List.of("10.0.0.1"));
        zone.put("api.two.test", List.of("10.0.0.2"));
        resolve("api");
        zone.remove("api.one.test");
        resolve("api");
        awaitLost("api");
        assertThat(addresses("api")).containsExactly("10.0.0.1");
    }

    @ParameterizedTest
    @MethodSource("unhelpfulReplies")
    void asksTheNextServerAfter(Reply reply) throws Exception {
        zone.put("api", List.of("10.0.0.1"));
        try (NameServer first = new NameServer(loop, (name, type, tcp) -> reply)) {
            servers = List.of(first.address(), server.address());
            assertThat(resolve("api")).containsExactly("10.0.0.1");
        }
    }

    static Stream<Reply> unhelpfulReplies() {
        return Stream.of(
                Reply.empty(false),
                Reply.empty(false, DnsRecordType.NS),
                Reply.empty(true, DnsRecordType.NS),
                Reply.code(DnsResponseCode.REFUSED));
    }

    @ParameterizedTest
    @MethodSource("nodataReplies")
    void searchesAfterEachFormOfNodata(Reply reply) throws Exception {
        zone.put("api.one.test", List.of("10.0.0.1"));
        server.think((name, type, tcp) -> name.equals("api") ? reply : fromZone(name, type, tcp));
        assertThat(resolve("api")).containsExactly("10.0.0.1");
    }

    static Stream<Reply> nodataReplies() {
        return Stream.of(Reply.empty(false, DnsRecordType.SOA, DnsRecordType.NS), Reply.empty(false));
    }

    @Test
    void waitsForADeadServerOnceInASearch() throws Exception {
        zone.put("api.two.test", List.of("10.0.0.2"));
        Queue<String> unanswered = new ConcurrentLinkedQueue<>();
        try (NameServer dead = new NameServer(loop, (name, type, tcp) -> {
            unanswered.add(name);
            return null;
        })) {
            servers = List.of(dead.address(), server.address());
            assertThat(resolve("api")).containsExactly("10.0.0.2");
            assertThat(unanswered).containsOnly("api");
        }
    }

    @Test
    void returnsToAServerThatRefusedAnotherDomain() throws Exception {
        zone.put("api.one.test", List.of("10.0.0.1"));
        server.think((name, type, tcp) ->
                name.equals("api") ? Reply.code(DnsResponseCode.REFUSED) : fromZone(name, type, tcp));
        try (NameServer outside = new NameServer(loop, (name, type, tcp) -> Reply.code(DnsResponseCode.NXDOMAIN))) {
            servers = List.of(server.address(), outside.address());
            assertThat(resolve("api")).containsExactly("10.0.0.1");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void asksWithoutEdnsWhereItIsRejectedOrDropped(boolean dropped) throws Exception {
        zone.put("api", List.of("10.0.0.1"));
        server.thinkOfEdns((name, type, tcp) -> dropped ? null : Reply.code(DnsResponseCode.FORMERR));
        assertThat(resolve("api")).containsExactly("10.0.0.1");
    }

    @Test
    void waitsForDroppedAaaaQueriesOnceInASearch() throws Exception {
        zone.put("api.two.test", List.of("10.0.0.2"));
        Queue<String> dropped = new ConcurrentLinkedQueue<>();
        server.think((name, type, tcp) -> {
            if (type.equals(DnsRecordType.AAAA)) {
                dropped.add(name);
                return null;
            }
            return fromZone(name, type, tcp);
        });
        assertThat(resolve("api")).containsExactly("10.0.0.2");
        assertThat(dropped).filteredOn(name -> !name.equals("api.two.test")).containsExactly("api");
    }

    @Test
    void keepsTheOtherFamilyAsAFallbackUntilTheNameIsGone() throws Exception {
        zone.put("api.one.test", List.of("10.0.0.1", IPV6));
        assertThat(resolve("api")).containsExactly("10.0.0.1");
        awaitFallback("api");
        zone.remove("api.one.test");
        resolve("api");
        awaitLost("api");
        assertThat(names.known().get("api").fallback()).isNull();
    }

    @Test
    void aNameThatMovesLosesItsFallbackWhileAaaaQueriesFail() throws Exception {
        zone.put("api", List.of("10.0.0.1", IPV6));
        resolve("api");
        awaitFallback("api");
        server.think((name, type, tcp) -> type.equals(DnsRecordType.AAAA) ? SERVFAIL : fromZone(name, type, tcp));
        zone.put("api", List.of("10.0.0.2", "2001:db8::2"));
        resolve("api");
        Await.until("it has moved", () -> addresses("api").equals(List.of("10.0.0.2")));
        assertThat(names.known().get("api").fallback()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.2", "2001:db8::2"})
    void aNameWithSeveralAddressesOfAFamilyHasNoFallback(String third) throws Exception {
        Files.writeString(hosts, "127.0.0.1 api\n" + IPV6 + " api\n" + third + " api\n");
        assertThat(resolve("api")).contains("127.0.0.1");
        assertThat(names.known().get("api").fallback()).isNull();
    }

    private void awaitFallback(String name) {
        Await.until(
                "it has its fallback",
                () -> InetAddress.ofLiteral(IPV6).equals(names.known().get(name).fallback()));
    }

    @Test
    void takesAFallbackFromTheHostsFile() throws Exception {
        Files.writeString(hosts, "10.0.0.4 api\n" + IPV6 + " api\n");
        assertThat(resolve("api")).containsExactly("10.0.0.4");
        assertThat(names.known().get("api").fallback()).isEqualTo(InetAddress.ofLiteral(IPV6));
    }

    @Test
    void findsAnIpv6AddressThoughTheAQueryReturnsNxdomain() throws Exception {
        zone.put("api", List.of(IPV6));
        server.think((name, type, tcp) ->
                type.equals(DnsRecordType.A) ? Reply.code(DnsResponseCode.NXDOMAIN) : fromZone(name, type, tcp));
        assertThat(resolve("api")).containsExactly(IPV6);
    }

    @Test
    void repeatsAFailedAQueryAfterTheNegativeTtl() throws Exception {
        negativeTtl = Duration.ofMillis(20);
        zone.put("api", List.of("10.0.0.1", IPV6));
        server.think((name, type, tcp) -> type.equals(DnsRecordType.A) ? SERVFAIL : fromZone(name, type, tcp));
        assertThat(resolve("api")).containsExactly(IPV6);
        server.think(this::fromZone);
        awaitAddresses("api", "10.0.0.1");
    }

    @Test
    void usesAllOfAHundredAddressesInAnOversizedDatagram() throws Exception {
        zone.put(
                "api",
                IntStream.rangeClosed(1, 100).mapToObj(i -> "10.0.0." + i).toList());
        server.think((name, type, tcp) -> tcp ? SERVFAIL : fromZone(name, type, false));
        assertThat(resolve("api")).hasSize(100);
    }

    @Test
    void followsTenAliasesInSeparateResponses() throws Exception {
        zone.put("a".repeat(11), List.of("10.0.0.1"));
        Mind chain = (name, type, tcp) ->
                zone.containsKey(name) ? fromZone(name, type, tcp) : Reply.of(NameServer.alias(name, 600, name + "a"));
        server.think(chain);
        assertThat(resolve("a")).containsExactly("10.0.0.1");
    }

    @Test
    void refreshesEarlyButNotWithinTheNegativeTtl() throws Exception {
        negativeTtl = Duration.ofMinutes(1);
        zone.put("api", List.of("10.0.0.1"));
        resolve("api");
        zone.put("api", List.of("10.0.0.2"));
        IntStream.range(0, 100).forEach(i -> names.refresh(Set.of("api", "unknown")));
        loop.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).sync();
        assertThat(names.counters().lookups().sum()).isOne();
        clock.addAndGet(negativeTtl.toNanos());
        names.refresh(Set.of("api"));
        awaitAddresses("api", "10.0.0.2");
        assertThat(names.counters().lookups().sum()).isEqualTo(2);
    }

    @Test
    void followsChangesOfTheSystemFiles() throws Exception {
        zone.put("api.three.test", List.of("10.0.0.3"));
        assertThat(resolve("api")).isEmpty();
        Files.writeString(resolvConf, "domain three.test\n");
        names.checkSystemFiles();
        awaitAddresses("api", "10.0.0.3");
        Files.writeString(hosts, "10.0.0.4 API\n");
        names.checkSystemFiles();
        awaitAddresses("api", "10.0.0.4");
        assertThat(resolve("api.")).containsExactly("10.0.0.4");
    }

    @Test
    void holdsTheAddressesOfRotatingSubsets() throws Exception {
        hold = Duration.ofSeconds(30);
        zone.put("api", List.of("10.0.0.1"));
        resolve("api");
        clock.addAndGet(TimeUnit.SECONDS.toNanos(20));
        zone.put("api", List.of("10.0.0.2"));
        resolve("api");
        awaitAddresses("api", "10.0.0.1", "10.0.0.2");
        clock.addAndGet(TimeUnit.SECONDS.toNanos(20));
        zone.put("api", List.of("10.0.0.3"));
        resolve("api");
        awaitAddresses("api", "10.0.0.2", "10.0.0.3");
    }

    private Reply fromZone(String name, DnsRecordType type, boolean overTcp) {
        queries.add(overTcp ? name + " over TCP" : name);
        List<String> addresses = zone.get(name);
        if (addresses == null) {
            return Reply.code(DnsResponseCode.NXDOMAIN);
        }
        return Reply.of(addresses.stream()
                .map(address -> NameServer.address(name, 600, address))
                .filter(record -> record.type().equals(type))
                .toArray(DnsRecord[]::new));
    }

    /** Applies the name, as a start or a reload does. */
    private List<String> resolve(String name) throws Exception {
        NamePolicy policy = new NamePolicy(
                servers,
                Families.IPV4_FIRST,
                ResolverLoop.QUERY_TIMEOUT,
                Duration.ofMillis(10),
                Duration.ofHours(1),
                negativeTtl,
                null,
                hold);
        return texts(names.apply(policy, Set.of(name)).get(30, TimeUnit.SECONDS).get(name));
    }

    private List<String> addresses(String name) {
        return texts(names.known().get(name));
    }

    private static List<String> texts(KnownName known) {
        return known.addresses().stream().map(InetAddress::getHostAddress).toList();
    }

    private void awaitAddresses(String name, String... expected) {
        Await.until(name + " is " + List.of(expected), () -> addresses(name).equals(List.of(expected)));
    }

    private void awaitLost(String name) {
        Await.until(name + " is lost", () -> names.known().get(name).lost());
    }

    private static final class NoListener implements Names.Listener {
        @Override
        public void onChange(Map<String, KnownName> known) {}

        @Override
        public void onLost(String name, KnownName known) {}

        @Override
        public void onBack(String name, KnownName known) {}
    }
}
