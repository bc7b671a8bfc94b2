package io.millrace.proxy.backend.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.SessionTable;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two workers at the tables of a node, whose thread turns when the test says so. */
class PoolTablesTest {

    private static final String BY_SOURCE = "affinity: { table: { on: source, idle: 10m } },";
    private static final long NOON = 1_800_000_000_000L;

    private final Replica replica = Replica.alone(Settings.alone(new Member("node", 1)));
    private final PoolTables tables = new PoolTables(replica, 2, new HashSecret(1, 2), () -> this.nowNanos);
    private long nowNanos = Duration.ofDays(1).toNanos();
    private SessionSeat one;
    private SessionSeat other;

    @BeforeEach
    void sit() {
        replica.onMembers(List.of(), nowNanos);
        sit(pool("a", BY_SOURCE));
    }

    private void sit(PoolConfig... pools) {
        replica.tables(PoolTables.shapes(List.of(pools)), nowNanos, NOON);
        Sessions seats = tables.seats(tables.of(List.of(pools)));
        one = seats.seatOrNull("a", 0);
        other = seats.seatOrNull("a", 1);
    }

    private static PoolConfig pool(String name, String affinity) {
        return ((ConfigReader.Valid) ConfigReader.read("t.yaml", """
                listeners: [ { name: l, bind: 127.0.0.1:0, protocol: http, pool: %1$s } ]
                pools: [ { name: %1$s, %2$s zones: [ { name: z, endpoints: [ 127.0.0.1:9 ] } ] } ]
                """.formatted(name, affinity)))
                .config()
                .pools()
                .get(0);
    }

    private void turn() {
        nowNanos += Duration.ofMillis(5).toNanos();
        replica.turn(nowNanos, NOON);
    }

    private long endpoint(SessionSeat seat, long key) {
        return seat.endpoint(KeyKind.IPV4, key, nowNanos);
    }

    @Test
    void givesConnectionsThatAClientOpensAtTheSameTimeOneEndpoint() {
        assertThat(endpoint(one, 7)).isZero();
        assertThat(endpoint(other, 7)).isZero();
        assertThat(one.bind(KeyKind.IPV4, 7, 100, nowNanos)).isEqualTo(100);
        assertThat(other.bind(KeyKind.IPV4, 7, 200, nowNanos)).isEqualTo(100);
        assertThat(endpoint(other, 7)).isEqualTo(100);
        turn();
        assertThat(endpoint(other, 7)).isEqualTo(100);
    }

    @Test
    void bindsAnewAtOnceForAllWorkers() {
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        one.rebind(KeyKind.IPV4, 7, 200, nowNanos);
        assertThat(endpoint(other, 7)).as("before the table knows").isEqualTo(200);
        nowNanos += Duration.ofSeconds(1).toNanos();
        turn();
        assertThat(endpoint(other, 7)).isEqualTo(200);
    }

    @Test
    void believesAnotherNodeOnceTheTableKnowsWhoeverElseCameMeanwhile() {
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        nowNanos += Duration.ofMillis(300).toNanos();
        replica.newPublisher(16).assigned(Mix.table("a", KeyKind.IPV4), 0, key(7), 200);
        turn();
        LongStream.range(1_000, 11_000).forEach(client -> one.bind(KeyKind.IPV4, client, 300, nowNanos));
        assertThat(endpoint(other, 7)).isEqualTo(200);
    }

    private static long key(long address) {
        return PoolTables.key(new KeyedHash(1, 2), KeyKind.IPV4, address);
    }

    @Test
    void tellsASessionWithItsNextUseWhenTheTablesWereBehind() {
        for (long client = 0; tables.refused() == 0; client++) {
            one.bind(KeyKind.IPV4, client, 100, nowNanos);
        }
        one.bind(KeyKind.IPV4, 99_999, 200, nowNanos);
        assertThat(tables.refused()).isEqualTo(2);
        turn();
        assertThat(endpoint(other, 99_999)).isEqualTo(200);
        turn();
        nowNanos += Duration.ofSeconds(1).toNanos();
        assertThat(endpoint(one, 99_999)).isEqualTo(200);
    }

    @Test
    void movesASessionAlsoWhenTheTablesAreBehind() {
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        for (long client = 1_000; tables.refused() == 0; client++) {
            one.bind(KeyKind.IPV4, client, 100, nowNanos);
        }
        one.rebind(KeyKind.IPV4, 7, 200, nowNanos);
        turn();
        nowNanos += Duration.ofSeconds(1).toNanos();
        assertThat(endpoint(one, 7)).isEqualTo(200);
    }

    @Test
    void prolongsASessionByItsUses() {
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        for (int i = 0; i < 10; i++) {
            nowNanos += Duration.ofMinutes(5).toNanos();
            assertThat(endpoint(other, 7)).as("use %d", i).isEqualTo(100);
            turn();
        }
        nowNanos += Duration.ofMinutes(12).toNanos();
        assertThat(endpoint(one, 7)).isZero();
    }

    @Test
    void keepsAClientWhoReturnedAndPausesThroughAFloodOfOthers() {
        sit(pool("a", "affinity: { table: { on: source, idle: 10m, size: 1000 } },"));
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        nowNanos += Duration.ofSeconds(20).toNanos();
        assertThat(endpoint(other, 7)).isEqualTo(100);
        turn();
        nowNanos += Duration.ofMinutes(5).toNanos();
        LongStream.range(1_000, 11_000).forEach(client -> one.bind(KeyKind.IPV4, client, 200, nowNanos));
        turn();
        assertThat(replica.tableOrNull(Mix.table("a", KeyKind.IPV4)).evictions())
                .isEqualTo(9_001);
        assertThat(endpoint(one, 7)).isEqualTo(100);
    }

    @Test
    void keepsThePoolsAndTheKindsOfKeysApart() {
        sit(pool("a", BY_SOURCE), pool("b", "affinity: { table: { on: { cookie: ID } } },"));
        SessionSeat b = tables.seats(tables.of(List.of(pool("b", "affinity: { table: { on: { cookie: ID } } },"))))
                .seatOrNull("b", 0);
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        one.bind(KeyKind.IPV6_PREFIX, 7, 200, nowNanos);
        b.bind(KeyKind.HASH64, 7, 300, nowNanos);
        turn();
        assertThat(endpoint(other, 7)).isEqualTo(100);
        assertThat(other.endpoint(KeyKind.IPV6_PREFIX, 7, nowNanos)).isEqualTo(200);
        assertThat(b.endpoint(KeyKind.HASH64, 7, nowNanos)).isEqualTo(300);
    }

    @Test
    void keepsSessionsWhenAConfigurationChangesTheirLifetimeAndDropsThemWithTheirPool() {
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        SessionSeat before = one;
        sit(pool("a", "affinity: { table: { on: source, idle: 1m } },"));
        assertThat(endpoint(one, 7)).isEqualTo(100);
        before.bind(KeyKind.IPV4, 8, 200, nowNanos);
        turn();
        assertThat(endpoint(one, 8)).as("from an exchange that began earlier").isEqualTo(200);
        nowNanos += Duration.ofSeconds(70).toNanos();
        assertThat(endpoint(one, 7)).isZero();

        one.bind(KeyKind.IPV4, 9, 300, nowNanos);
        sit(pool("a", ""));
        assertThat(one).isNull();
        turn();
        sit(pool("a", "affinity: { table: { on: source, idle: 1m } },"));
        turn();
        assertThat(replica.tableOrNull(Mix.table("a", KeyKind.IPV4)).size()).isZero();
    }

    @Test
    void aConnectionThatBeganBeforeAChangeOfItsTableProlongsItsSessionAsLongAsItLasts() {
        one.bind(KeyKind.IPV4, 7, 100, nowNanos);
        turn();
        SessionSeat before = one;
        sit(pool("a", "affinity: { table: { on: source, idle: 10m, size: 2000 } },"));
        for (int i = 0; i < 10; i++) {
            nowNanos += Duration.ofMinutes(5).toNanos();
            assertThat(endpoint(before, 7)).as("use %d", i).isEqualTo(100);
            turn();
        }
        assertThat(endpoint(one, 7)).isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource(names = {"IPV4", "IPV6_PREFIX"})
    void spreadsAddressesThatSomebodyHasChosenToMeetInOnePlaceOfATable(KeyKind kind) {
        LongStream.iterate(0, address -> address + 1)
                .filter(address -> Mix.of(address) >>> 50 == 0)
                .limit(100)
                .forEach(address -> one.bind(kind, address, 100, nowNanos));
        turn();
        SessionTable table = replica.tableOrNull(Mix.table("a", kind));
        assertThat(IntStream.range(0, table.shape().leaves()).filter(leaf -> table.leaf(leaf) != 0))
                .hasSizeGreaterThan(90);
    }

    @Test
    void hashesAlikeForAllNodesOfAClusterAndForNobodyElse() {
        byte[] value = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
        assertThat(one.hash(value, 0, 16)).isEqualTo(other.hash(value, 0, 16)).isNotEqualTo(one.hash(value, 0, 15));
        long authority = HashSecret.numberOf(new byte[] {1, 2, 3});
        assertThat(HashSecret.of("c", authority)).isEqualTo(HashSecret.of("c", authority));
        assertThat(HashSecret.of("c", authority))
                .isNotEqualTo(HashSecret.of("d", authority))
                .isNotEqualTo(HashSecret.of("c", HashSecret.numberOf(new byte[] {1, 2})))
                .hasToString("HashSecret");
    }
}
