package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CleanState.class)
@ExpectedLog("discovery of pool web")
class DiscoveredSetTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final DiscoveryConfig.PoolDiscovery SETTINGS = new DiscoveryConfig.PoolDiscovery(
            new SourceConfig.OfKubernetes(null, "prod", "shop", null, NamePolicy.Families.BOTH),
            Duration.ofSeconds(30),
            Map.of(),
            ViaConfig.NONE);

    private static final SourceConfig SRV = new SourceConfig.OfSrv(
            "shop.test",
            List.of(),
            null,
            new NamePolicy(
                    List.of(),
                    NamePolicy.Families.BOTH,
                    Duration.ofSeconds(1),
                    Duration.ofSeconds(1),
                    Duration.ofSeconds(1),
                    Duration.ofSeconds(1)));

    private DiscoveredSet set = new DiscoveredSet("web", SETTINGS, List.of(), 0);
    private boolean serving = true;
    private int room = 20_000;

    private static Instance at(int port, Instance.State state) {
        return Instance.of(Instance.address("10.0.0.1", port), 1, "a", state);
    }

    private static Instance at(int port) {
        return at(port, Instance.State.READY);
    }

    private int report(long second, Instance... instances) {
        set.onReport(List.of(instances), second * SECOND);
        return settle(second);
    }

    private int settle(long second) {
        return set.settle(room, known -> serving, second * SECOND);
    }

    private void startWithSrv(Instance... stored) {
        set = new DiscoveredSet(
                "web",
                new DiscoveryConfig.PoolDiscovery(SRV, SETTINGS.staleAfter(), Map.of(), ViaConfig.NONE),
                List.of(stored),
                0);
    }

    @Test
    void countsChangesAndIgnoresTheOrderAndDuplicates() {
        assertThat(report(0, at(2), at(1))).isEqualTo(2);
        assertThat(report(1, at(1, Instance.State.TERMINATING), at(2), at(1))).isZero();
        assertThat(report(2, at(2, Instance.State.TERMINATING), at(3))).isEqualTo(3);
    }

    @Test
    void onlyAnEndpointThatWasThereBeforeIsKeptAsFailing() {
        report(0, at(1), at(2));
        report(1, at(1), at(2, Instance.State.FAILING), at(3, Instance.State.FAILING));
        assertThat(set.endpoints()).containsExactly(at(1), at(2, Instance.State.FAILING));
    }

    @Test
    void largeWeightsAreScaledWithoutReachingZero() {
        report(0, at(1).withWeight(65_535), at(2), at(3).withWeight(0), at(4).withWeight(32_000));
        assertThat(set.endpoints()).map(Instance::weight).containsExactly(256, 1, 0, 126);
    }

    @Test
    void anEndpointThatHasLeftAndFailedIsNotKeptWithThoseThatServe() {
        startWithSrv();
        report(0, at(1), at(2));
        set.noteFailed(() -> Set.of(at(2).address()));
        report(10);
        assertThat(set.endpoints()).containsExactly(at(1), at(2));

        set.noteFailed(() -> Set.of(at(1).address()));
        settle(11);
        assertThat(set.endpoints()).containsExactly(at(2));

        report(12, at(1), at(2));
        report(13);
        assertThat(set.endpoints()).containsExactly(at(1), at(2));
    }

    @Test
    void aSetWithoutAReadyEndpointIsHeldBackWhileTheOldOnesServe() {
        report(0, at(1), at(2));
        assertThat(report(10)).isZero();
        assertThat(report(31, at(1, Instance.State.FAILING), at(2, Instance.State.TERMINATING)))
                .isZero();
        assertThat(set.status(31 * SECOND))
                .returns("held", DiscoveryStatus::state)
                .returns(true, DiscoveryStatus::stale);
        serving = false;
        assertThat(settle(31)).isEqualTo(2);
        assertThat(set.status(31 * SECOND))
                .returns("ok", DiscoveryStatus::state)
                .returns(false, DiscoveryStatus::stale);
    }

    @Test
    void aPodThatHasTerminatedIsNotHeldEvenIfItsAddressResponds() {
        report(0, at(1), at(2));
        assertThat(report(1, at(1, Instance.State.TERMINATING), at(2, Instance.State.TERMINATING)))
                .isZero();

        assertThat(report(2, at(2, Instance.State.TERMINATING))).isOne();
        assertThat(set.endpoints()).containsExactly(at(2));
        report(3);
        assertThat(set.endpoints()).isEmpty();
        assertThat(set.status(3 * SECOND).state()).isEqualTo("ok");

        report(4, at(2));
        assertThat(report(5)).as("a new pod at that address is held again").isZero();
    }

    @Test
    void aPodThatStopsAtOnceIsNotHeldEither() {
        report(0, at(1));
        set.onReport(List.of(at(1, Instance.State.STOPPED)), SECOND);
        report(1);
        assertThat(set.endpoints()).isEmpty();

        report(2, at(1));
        report(3, at(1, Instance.State.STOPPED));
        assertThat(set.endpoints()).isEmpty();
    }

    @Test
    void anOperatorMayDrainAll() {
        report(0, at(1));
        assertThat(report(1, at(1, Instance.State.DRAINING))).isOne();
    }

    @Test
    void aFailureKeepsTheSetAndAgesItUntilTheNextReport() {
        assertThat(set.status(0).state()).isEqualTo("waiting");
        report(0, at(1));
        report(10, at(1));
        set.onFailure("broken\nline");
        assertThat(set.status(40 * SECOND))
                .returns("failing", DiscoveryStatus::state)
                .returns(false, DiscoveryStatus::stale);
        assertThat(set.status(41 * SECOND).stale()).isTrue();
        assertThat(set.status(41 * SECOND).problem()).doesNotContain("\n");
        report(50, at(1));
        assertThat(set.status(50 * SECOND))
                .isEqualTo(new DiscoveryStatus("web", "kubernetes prod/shop", "ok", false, 1, 0, null));
    }

    @Test
    void aSetBeyondALimitLeavesThePreviousOne() {
        report(0, at(1));
        report(
                1,
                IntStream.rangeClosed(1, 10_001).mapToObj(DiscoveredSetTest::at).toArray(Instance[]::new));
        assertThat(set.status(0).problem()).isEqualTo(EndpointSource.TOO_MANY);
        report(
                2,
                IntStream.rangeClosed(1, 65)
                        .mapToObj(port -> Instance.of(at(port).address(), 1, "z" + port, Instance.State.READY))
                        .toArray(Instance[]::new));
        assertThat(set.status(0).problem()).startsWith("65 zones");
        room = 1;
        report(3, at(1), at(2));
        assertThat(set.status(0).problem()).contains("in all pools");
        assertThat(set.endpoints()).containsExactly(at(1));
        room = 2;
        assertThat(settle(3)).isOne();
    }

    @Test
    void anOldSetFromARestartedServerNeverReplacesEndpointsThatWork() {
        startWithSrv();
        report(0, at(3));
        set.onFailure("down");

        assertThat(report(10, at(1))).isZero();
        assertThat(set.status(10 * SECOND).state()).isEqualTo("held");
        assertThat(report(11, at(3), at(4))).isZero();
        assertThat(settle(12)).isZero();
        assertThat(settle(13)).isOne();
        assertThat(report(15, at(4))).isOne();
    }

    @Test
    void aReportBetweenTwoFailuresIsNotBelieved() {
        startWithSrv(at(3));
        set.onFailure("down");
        report(10, at(1));
        set.onFailure("down");
        assertThat(settle(60)).isZero();
    }

    @Test
    void aRestartWithoutAFailureStartsAProbation() {
        startWithSrv();
        report(0, at(3));
        set.onRestart();
        assertThat(report(10, at(1))).isZero();
        assertThat(settle(12)).isEqualTo(2);
    }

    @Test
    void theProbationOfABusyServiceEnds() {
        startWithSrv(at(1));
        set.onFailure("down");

        for (int second = 10; second < 15; second++) {
            assertThat(report(second, at(second))).isZero();
        }
        assertThat(report(15, at(15))).isEqualTo(2);
    }

    @Test
    void aStoredSetIsProtectedOnlyOnceItIsInUseAndWhileItWorks() {
        startWithSrv(at(1));
        assertThat(report(0, at(2))).isEqualTo(2);

        startWithSrv(at(1));
        settle(3);
        assertThat(report(4, at(2))).isZero();
        serving = false;
        assertThat(settle(4)).isEqualTo(2);
    }

    @Test
    void kubernetesIsBelievedAtOnceAfterAFailure() {
        report(0, at(1));
        set.onFailure("down");

        assertThat(report(10, at(2))).isEqualTo(2);
    }

    @Test
    void anSrvPriorityKeepsItsTierWhileABetterOneIsAway() {
        startWithSrv();

        assertThat(tiersOf(10, 20, 30)).containsExactly(0, 1, 2);
        assertThat(tiersOf(20, 30)).containsExactly(1, 2);
        startWithSrv(set.endpoints().toArray(Instance[]::new));
        assertThat(tiersOf(30)).containsExactly(2);
        assertThat(tiersOf(10, 30)).containsExactly(0, 2);
        assertThat(tiersOf(5, 10, 20, 30)).containsExactly(0, 1, 2, 3);
    }

    @Test
    void srvPrioritiesAreRankedAnewWhenTheTiersRunOut() {
        startWithSrv(at(10, "priority-10", PoolSpec.MAX_TIER));

        assertThat(tiersOf(10, 20)).containsExactly(0, 1);
    }

    private static Instance at(int port, String zone, int tier) {
        return Instance.of(at(port).address(), 1, zone, Instance.State.READY).withTier(tier);
    }

    private List<Integer> tiersOf(int... priorities) {
        report(
                0,
                IntStream.range(0, priorities.length)
                        .mapToObj(rank -> at(priorities[rank], "priority-" + priorities[rank], rank))
                        .toArray(Instance[]::new));
        return set.endpoints().stream().map(Instance::tier).toList();
    }
}
