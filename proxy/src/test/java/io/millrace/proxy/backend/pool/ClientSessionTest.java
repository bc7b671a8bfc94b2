package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.HeldSessions;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.Mix;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientSessionTest {

    private static final String THREE = "\"10.0.0.1:80\", \"10.0.0.2:80\", \"10.0.0.3:80\"";

    private final Workers workers = new Workers(1, Transport.NIO, 1, 0);
    private final Worker worker = workers.all().get(0);
    private final HeldSessions sessions = new HeldSessions();
    private final ClientSession session = new ClientSession(worker);

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    private Pools pools(String onDown, String endpoints) {
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: tcp, pool: app } ]
                pools:
                  - name: app
                    affinity: { table: { on: source, idle: 1s }, on-down: %s }
                    zones: [ { name: z, endpoints: [ %s ] } ]
                """.formatted(onDown, endpoints);
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", text);
        return RoutedPools.of(Pools.none(1, 3)
                .next(valid.config().pools(), null, Map.of(), PoolCookies.random(), sessions, Map.of()));
    }

    private Pool pool(String onDown) {
        return pools(onDown, THREE).named("app");
    }

    /** Sessions are their worker's. */
    private <T> T onWorker(Callable<T> task) {
        try {
            return worker.loop().submit(task).get();
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    private void begin(ClientSession of, Pool pool, long client) {
        TableAffinity table = (TableAffinity) pool.affinityOrNull();
        onWorker(() -> {
            of.begin(pool, table, KeyKind.IPV4, client, worker.nowNanos());
            return null;
        });
    }

    private Endpoint pick(ClientSession of, List<Endpoint> tried) {
        return onWorker(() -> of.pickOrNull(tried, 0, worker.nowNanos()));
    }

    private Endpoint connect(Pool pool, long client) {
        begin(session, pool, client);
        Endpoint picked = pick(session, null);
        if (picked != null) {
            accept(session, picked);
        }
        return picked;
    }

    private void accept(ClientSession of, Endpoint endpoint) {
        onWorker(() -> {
            of.accepted(endpoint);
            return null;
        });
    }

    /** Binds client 1, and then takes its endpoint out of service. */
    private Endpoint bindAndLose(Pool pool) {
        Endpoint own = connect(pool, 1);
        route(pool, (pool.placeOf(own) + 1) % 3, (pool.placeOf(own) + 2) % 3);
        return own;
    }

    private long bound(long client) {
        return sessions.table("app").endpoint(KeyKind.IPV4, client, 0);
    }

    private static long name(Endpoint endpoint) {
        return Mix.endpoint("app", endpoint.identity().hostAndPort());
    }

    private static void route(Pool pool, int... members) {
        int[] weights = IntStream.of(members).map(any -> 1).toArray();
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, members, weights))));
    }

    @Test
    void aClientReturnsToTheEndpointOfItsFirstConnectionAndOthersAreSpread() {
        Pool pool = pool("rebind");
        Endpoint first = connect(pool, 1);
        assertThat(session.outcomeOrNull()).isEqualTo(AffinityOutcome.GIVEN);
        for (int client = 2; client < 20; client++) {
            connect(pool, client);
        }
        assertThat(sessions.table("app").size()).isEqualTo(19);
        assertThat(pool.counters().affinity().given().sum()).isEqualTo(19);
        for (int i = 0; i < 10; i++) {
            assertThat(connect(pool, 1)).isSameAs(first);
            assertThat(session.outcomeOrNull()).isEqualTo(AffinityOutcome.KEPT);
        }
        assertThat(pool.counters().affinity().kept().sum()).isEqualTo(10);
    }

    @Test
    void aRetryFollowsASessionThatAnotherConnectionHasMoved() {
        Pool pool = pool("rebind");
        Endpoint old = connect(pool, 1);
        route(pool, (pool.placeOf(old) + 1) % 3);
        ClientSession other = new ClientSession(worker);
        begin(session, pool, 1);
        pick(session, null);
        begin(other, pool, 1);
        Endpoint moved = pick(other, null);
        accept(other, moved);
        route(pool, 0, 1, 2);

        assertThat(pick(session, null)).isSameAs(moved).isNotSameAs(old);
    }

    @Test
    void ofTwoFirstConnectionsAtTheSameMomentTheSecondFollowsTheOtherOne() {
        Pool pool = pool("rebind");
        ClientSession other = new ClientSession(worker);
        begin(session, pool, 7);
        begin(other, pool, 7);
        Endpoint quicker = pick(other, null);
        assertThat(pick(session, null)).isSameAs(quicker);
        assertThat(bound(7)).isEqualTo(name(quicker));
    }

    @Test
    void aClientWhoseEndpointIsDownIsBoundToAnotherOneForGood() {
        Pool pool = pool("rebind");
        Endpoint own = connect(pool, 1);
        int[] others = IntStream.range(0, 3)
                .filter(place -> pool.endpoints().get(place) != own)
                .toArray();
        route(pool, others);
        Endpoint next = connect(pool, 1);
        assertThat(next).isNotSameAs(own);
        assertThat(session.outcomeOrNull()).isEqualTo(AffinityOutcome.UNUSABLE);
        assertThat(bound(1)).isEqualTo(name(next));
        route(pool, 0, 1, 2);
        assertThat(connect(pool, 1)).isSameAs(next);
        assertThat(pool.counters().affinity().unusable().sum()).isEqualTo(1);
    }

    @Test
    void aClientThatMayNotGoElsewhereIsRefusedAndKeepsItsSession() {
        Pool pool = pool("fail");
        Endpoint own = connect(pool, 1);
        route(
                pool,
                IntStream.range(0, 3)
                        .filter(place -> pool.endpoints().get(place) != own)
                        .toArray());
        assertThat(connect(pool, 1)).isNull();
        assertThat(bound(1)).isEqualTo(name(own));
        assertThat(connect(pool, 2)).as("of a new client").isNotNull();
        route(pool, 0, 1, 2);
        assertThat(connect(pool, 1)).isSameAs(own);
    }

    @Test
    void aNewClientWhoseFirstEndpointCannotBeReachedGoesElsewhereWhateverThePoolSays() {
        Pool pool = pool("fail");
        Endpoint first = connect(pool, 1);
        Endpoint second = pick(session, List.of(first));
        assertThat(second).isNotNull().isNotSameAs(first);
        assertThat(bound(1)).isEqualTo(name(second));
    }

    @Test
    void aClientThatReturnsToItsEndpointSinceTheOtherOneCannotBeReachedStaysBoundToIt() {
        Pool pool = pool("rebind");
        Endpoint own = connect(pool, 1);
        int place = pool.placeOf(own);
        route(pool, (place + 1) % 3);
        begin(session, pool, 1);
        Endpoint other = pick(session, null);
        assertThat(other).isNotSameAs(own);
        route(pool, place);
        assertThat(pick(session, List.of(other))).isSameAs(own);
        accept(session, own);
        assertThat(bound(1)).isEqualTo(name(own));
        assertThat(pool.counters().affinity().given().sum()).isEqualTo(1);
    }

    @Test
    void aSessionMovesOnlyToTheEndpointThatAcceptsItsClient() {
        Pool pool = pool("rebind");
        Endpoint own = bindAndLose(pool);
        begin(session, pool, 1);
        Endpoint second = pick(session, null);
        Endpoint third = pick(session, List.of(second));
        assertThat(third).isNotIn(own, second);
        assertThat(bound(1)).isEqualTo(name(own));

        accept(session, third);

        assertThat(bound(1)).isEqualTo(name(third));
    }

    @Test
    void concurrentConnectionsOfAClientThatMovesGoToOneEndpoint() {
        Pool pool = pool("rebind");
        bindAndLose(pool);
        begin(session, pool, 1);
        Endpoint first = pick(session, null);
        for (int i = 0; i < 10; i++) {
            ClientSession other = new ClientSession(worker);
            begin(other, pool, 1);
            assertThat(pick(other, null)).isSameAs(first);
        }
    }

    @Test
    void aSlowRequestRenewsItsProposalSoThatLaterOnesFollowIt() {
        Pool pool = pool("rebind");
        HeldSessions.Table table = sessions.table("app");
        bindAndLose(pool);
        begin(session, pool, 1);
        Endpoint first = pick(session, null);
        for (int i = 0; i < 2; i++) {
            table.expireProposals();
            Await.until("the proposal is renewed", () -> table.proposals() == 1);
        }
        ClientSession later = new ClientSession(worker);
        begin(later, pool, 1);
        assertThat(pick(later, null)).isSameAs(first);

        accept(session, first);
        accept(later, first);
        table.expireProposals();
        int uses = table.uses();
        Await.until("the session was used again", () -> table.uses() >= uses + 3);
        assertThat(table.proposals()).isZero();
    }

    @Test
    void aLateConnectionDoesNotMoveASessionThatAnotherOneHasMoved() {
        Pool pool = pool("rebind");
        bindAndLose(pool);
        ClientSession late = new ClientSession(worker);
        begin(late, pool, 1);
        Endpoint first = connect(pool, 1);

        accept(late, pick(late, List.of(first)));

        assertThat(bound(1)).isEqualTo(name(first));
    }

    @Test
    void aClientThatArrivedBeforeTheNodeWasCutOffMovesNoSessionAndALaterOneDoes() {
        Pool pool = pool("rebind");
        Endpoint own = bindAndLose(pool);
        begin(session, pool, 1);
        worker.markCutOff(worker.nowNanos());

        accept(session, pick(session, null));
        assertThat(bound(1)).isEqualTo(name(own));

        Endpoint next = connect(pool, 1);
        assertThat(bound(1)).isEqualTo(name(next)).isNotEqualTo(name(own));
    }

    @Test
    void aNewClientIsNotBoundAgainAfterTheNodeWasCutOff() {
        Pool pool = pool("rebind");
        begin(session, pool, 1);
        Endpoint first = pick(session, null);
        worker.markCutOff(worker.nowNanos());

        accept(session, pick(session, List.of(first)));

        assertThat(bound(1)).isEqualTo(name(first));
    }

    @Test
    void aClientTriesItsOwnEndpointFirstWhenAllAreInConnectBackoff() {
        Pool pool = pool("rebind");
        Endpoint own = connect(pool, 1);
        long nowNanos = worker.nowNanos();
        pool.endpoints().forEach(each -> each.unreachable("refused", nowNanos));
        for (int i = 0; i < 20; i++) {
            begin(session, pool, 1);
            assertThat(onWorker(() -> session.pickOrNull(null, 0, nowNanos))).isSameAs(own);
        }
    }

    @Test
    void aClientStaysWithAnEndpointThatGetsNobodyNew() {
        Pool pool = pool("rebind");
        Endpoint own = connect(pool, 1);
        BitSet keepers = new BitSet();
        keepers.set(0, 3);
        int other = pool.endpoints().get(0) == own ? 1 : 0;
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, new int[] {other}, new int[] {1})), keepers));
        assertThat(connect(pool, 1)).isSameAs(own);
    }

    @Test
    void anEndpointThatTheConfigurationNoLongerHasIsForgottenAlsoWhereClientsMayNotMove() {
        Endpoint own = connect(pool("fail"), 1);
        String others = THREE.replace("\"" + own.identity().hostAndPort() + "\"", "\"10.0.0.9:80\"");
        Pool pool = pools("fail", others).named("app");
        Endpoint next = connect(pool, 1);
        assertThat(next).isNotNull();
        assertThat(session.outcomeOrNull()).isEqualTo(AffinityOutcome.IGNORED);
        assertThat(bound(1)).isEqualTo(name(next));
        assertThat(pool.counters().affinity().ignored().sum()).isEqualTo(1);
    }

    @Test
    void endpointsAreFoundByWhatSessionsCallThemWhereverTheyStand() {
        String many = String.join(
                ", ",
                IntStream.range(0, 1000)
                        .mapToObj(host -> "\"10.1.%d.%d:80\"".formatted(host / 250, host % 250))
                        .toList());
        Pool pool = pools("rebind", many).named("app");
        TableAffinity table = (TableAffinity) pool.affinityOrNull();
        for (Endpoint endpoint : pool.endpoints()) {
            assertThat(table.endpointOrNull(name(endpoint))).isSameAs(endpoint);
        }
        assertThat(table.endpointOrNull(12_345)).isNull();
    }

    @Test
    void whatLastsUsesItsSessionNowAndThenAndWhatHasEndedDoesNot() {
        Pool pool = pool("rebind");
        HeldSessions.Table table = sessions.table("app");
        connect(pool, 1);
        Await.until("the session was used again", () -> table.uses() >= 3);
        int before = onWorker(() -> {
            session.end();
            return table.uses();
        });
        AtomicBoolean later = new AtomicBoolean();
        onWorker(() -> {
            worker.setDeadline(new Marker(later), TimeUnit.MILLISECONDS.toNanos(300));
            return null;
        });
        Await.until("a use would have been due", later::get);
        assertThat(table.uses()).isEqualTo(before);
    }

    @Test
    void whatLastsBindsItsClientAgainWhenAFullTableHasLostTheSession() {
        Endpoint own = connect(pool("rebind"), 1);
        HeldSessions.Table table = sessions.table("app");
        table.clear();
        Await.until("the client is bound", () -> table.size() == 1);
        assertThat(bound(1)).isEqualTo(name(own));

        own.retire();
        table.clear();
        int before = table.uses();
        Await.until("the session was looked for", () -> table.uses() >= before + 2);
        assertThat(table.size()).as("of an endpoint that has left the pool").isZero();
    }

    private static final class Marker extends Deadline {
        private final AtomicBoolean passed;

        private Marker(AtomicBoolean passed) {
            this.passed = passed;
        }

        @Override
        protected void onDeadline() {
            passed.set(true);
        }
    }
}
