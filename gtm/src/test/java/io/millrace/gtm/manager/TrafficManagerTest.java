package io.millrace.gtm.manager;

import static io.millrace.gtm.testing.TrafficSamples.HOLD_DOWN;
import static io.millrace.gtm.testing.TrafficSamples.OPERATOR;
import static io.millrace.gtm.testing.TrafficSamples.SERVICE;
import static io.millrace.gtm.testing.TrafficSamples.config;
import static io.millrace.gtm.testing.TrafficSamples.ip;
import static io.millrace.gtm.testing.TrafficSamples.policy;
import static io.millrace.gtm.testing.TrafficSamples.pool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.manager.TrafficEvent.Kind;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.gtm.model.TrafficOverride.Setting;
import io.millrace.gtm.testing.MmdbWriter;
import io.millrace.gtm.testing.TrafficSamples;
import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.gtm.zone.ServiceResolver;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manager on a simulated clock, with probes that open no socket. */
final class TrafficManagerTest {
    private static final String A = "192.0.2.1";
    private static final String B = "198.51.100.1";
    private static final PolicyId ANYONE = new PolicyId(SERVICE, "anyone");
    private static final OverrideTarget.Policies ALL_POLICIES = new OverrideTarget.Policies(SERVICE, null);
    private static final ProbeResult NO_RESULT =
            new ProbeResult(ProbeResult.Outcome.INCONCLUSIVE, ProbeResult.Layer.SELF, ProbeResult.Reason.NOT_READY, "");
    private static final List<AddressPool> POOLS = List.of(pool("a", A), pool("b", B));

    @TempDir
    Path directory;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Set<String> dead = new HashSet<>();
    private final List<String> probed = new ArrayList<>();
    private final List<TrafficEvent> events = new ArrayList<>();
    private ProbeResult ofLiveAddresses = ProbeResult.passed(ProbeResult.Layer.L4);
    private long nowNanos;
    private TrafficManager manager;
    private ServiceResolver resolver;

    @BeforeEach
    void start() throws IOException {
        channel.freezeTime();
        createManager();
        load(config(POOLS, List.of(), policy("", "a", "b")));
    }

    private void createManager() {
        // The embedded loop is not thread-safe, so the tests do the work of the file watcher.
        long neverMillis = TimeUnit.DAYS.toMillis(1);
        manager = new TrafficManager(
                new Wire(channel.eventLoop(), null, null), this::probe, () -> nowNanos, this::now, 1, 100, neverMillis);
        manager.listen(events::addAll);
    }

    @AfterEach
    void stop() {
        manager.close();
    }

    private Instant now() {
        return Instant.EPOCH.plusNanos(nowNanos);
    }

    @SuppressWarnings("UnusedVariable") // The signature is that of Prober.
    private Attempt probe(Probe probe, Target target, Attempt.Listener listener) {
        String address = target.address().getAddress().getHostAddress();
        probed.add(address);
        channel.eventLoop()
                .execute(() -> listener.onResult(
                        dead.contains(address)
                                ? ProbeResult.failed(ProbeResult.Layer.L4, ProbeResult.Reason.REFUSED, "")
                                : ofLiveAddresses));
        return new Attempt() {
            @Override
            public void expire() {}

            @Override
            public void cancel() {}
        };
    }

    private void load(TrafficConfig config) throws IOException {
        TrafficManager.Prepared prepared = manager.prepare(config);
        prepared.commit();
        resolver = prepared.resolvers().get(SERVICE);
    }

    private void pass(double seconds) {
        for (int i = 0; i < seconds * 100; i++) {
            nowNanos += 10_000_000;
            channel.advanceTimeBy(10, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
            channel.runPendingTasks();
        }
    }

    /** Lets exactly these addresses fail, until the checks have noticed. */
    private void fail(String... addresses) {
        dead.clear();
        dead.addAll(List.of(addresses));
        pass(2.1);
    }

    private String answer() {
        ServiceAnswer answer = new ServiceAnswer();
        resolver.resolve(ServiceQuery.of(ServiceQuery.Type.A, ip("203.0.113.9"), 0), answer);
        return answer.failed() ? "SERVFAIL" : String.join(" ", TrafficSamples.addresses(answer));
    }

    private static TrafficConfig manual() {
        return config(
                POOLS, List.of(), new AccessPolicy("anyone", List.of(), List.of("a"), List.of("b"), HOLD_DOWN, true));
    }

    @Test
    void switchesAtOnceAndReturnsAfterTheHoldDown() {
        fail();
        assertThat(answer()).isEqualTo(A);
        fail(A);
        assertThat(answer()).isEqualTo(B);
        assertThat(events)
                .extracting(TrafficEvent::kind)
                .containsExactly(Kind.ADDRESS_DOWN, Kind.POOL_UNAVAILABLE, Kind.FAILOVER);
        assertThat(events.get(2).causes()).contains("192.0.2.1 is down: 2 checks failed, L4 refused");
        events.clear();
        fail();
        assertThat(manager.status().failbackIn(ANYONE)).isBetween(Duration.ofSeconds(28), HOLD_DOWN);
        pass(28);
        assertThat(answer()).isEqualTo(B);
        pass(2);
        assertThat(answer()).isEqualTo(A);
        assertThat(events)
                .extracting(TrafficEvent::kind)
                .containsExactly(Kind.ADDRESS_UP, Kind.POOL_AVAILABLE, Kind.FAILBACK);
        assertThat(events.get(2).causes()).contains("the hold-down has ended");
        assertThat(manager.status().holds()).isEmpty();
    }

    @Test
    void answersOnlyOnceTheFirstChecksHaveAVerdict() {
        assertThat(answer()).isEqualTo("SERVFAIL");

        pass(0.1);
        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void answersAfterTenSecondsWithoutAVerdict() {
        ofLiveAddresses = NO_RESULT;
        pass(9.9);
        assertThat(answer()).isEqualTo("SERVFAIL");

        pass(0.2);
        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void aCheckThatCannotBeRunDelaysNoAnswer() {
        ofLiveAddresses = new ProbeResult(NO_RESULT.outcome(), NO_RESULT.layer(), ProbeResult.Reason.NOT_RUN, "");
        pass(0.1);

        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void aSuccessorAnswersWithoutWaitingForChecks() throws IOException {
        upgrade(config(POOLS, List.of(), policy("", "a", "b")));

        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void aServiceKeepsItsAnswersWhileTheAddressesOfAReloadAreChecked() throws IOException {
        fail();
        TrafficConfig moved = config(List.of(pool("a", "192.0.2.2"), pool("b", B)), List.of(), policy("", "a", "b"));

        load(moved);
        assertThat(answer()).isEqualTo(A);
        load(moved);
        assertThat(answer()).isEqualTo(A);

        pass(0.1);
        assertThat(answer()).isEqualTo("192.0.2.2");
    }

    /** Replaces the manager with one that has inherited its state, and has run no probe. */
    private void upgrade(TrafficConfig config) throws IOException {
        SavedTraffic saved = manager.save();
        manager.close();
        createManager();
        manager.inherit(saved);
        manager.setDrill(null);
        load(config);
    }

    @Test
    void aSuccessorHasTheVerdictsAndEndsTheHoldDownAtItsOriginalTime() throws IOException {
        TrafficConfig config = config(POOLS, List.of(), policy("", "a", "b"));
        fail(A);
        upgrade(config);
        assertThat(answer()).isEqualTo(B);
        assertThat(manager.status().failbackIn(ANYONE)).isNull();

        fail();
        pass(20);
        Duration left = manager.status().failbackIn(ANYONE);
        upgrade(config);
        assertThat(answer()).isEqualTo(B);
        assertThat(manager.status().failbackIn(ANYONE)).isEqualTo(left);
        pass(10);
        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void aSuccessorKeepsAManualHoldUntilItInheritsTheFailback() throws IOException {
        fail();
        SavedTraffic healthy = manager.save();
        load(manual());
        fail(A);
        SavedTraffic failed = manager.save();
        fail();
        upgrade(manual());
        pass(40);
        assertThat(answer()).isEqualTo(B);

        manager.inherit(healthy);
        assertThat(answer()).isEqualTo(A);

        manager.inherit(failed);
        assertThat(manager.failBack(ALL_POLICIES, OPERATOR)).isFalse();
        fail();
        assertThat(manager.failBack(ALL_POLICIES, OPERATOR))
                .as("the checks go on from the inherited verdict")
                .isTrue();
    }

    @Test
    void anotherFailureRestartsTheHoldDown() {
        fail(A);
        fail();
        pass(20);
        fail(A);
        fail();
        pass(25);
        assertThat(answer()).isEqualTo(B);
        pass(5);
        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void aFailedBackupEndsTheHoldForGood() {
        fail(A);
        fail();
        fail(B);
        assertThat(answer()).isEqualTo(A);
        fail();
        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void reportsThatEverythingIsDownAndThatItEnded() {
        fail(A, B);
        assertThat(answer()).isEqualTo(A);
        fail(A);
        assertThat(answer()).isEqualTo(B);
        assertThat(events)
                .extracting(TrafficEvent::kind)
                .containsSubsequence(Kind.ALL_DOWN, Kind.RECOVERED, Kind.FAILOVER);
    }

    @Test
    void theLossOfTheBackupTooIsNoFailback() {
        fail(A);
        events.clear();
        fail(A, B);
        assertThat(events)
                .extracting(TrafficEvent::kind)
                .containsExactly(Kind.ADDRESS_DOWN, Kind.POOL_UNAVAILABLE, Kind.ALL_DOWN);
    }

    @Test
    void aManualFailbackWaitsForTheOperator() throws IOException {
        load(manual());
        fail(A);
        assertThat(manager.failBack(ALL_POLICIES, OPERATOR))
                .as("the default pool is still down")
                .isFalse();
        fail();
        pass(40);
        load(manual());
        assertThat(answer()).isEqualTo(B);
        assertThat(manager.failBack(ALL_POLICIES, OPERATOR)).isTrue();
        assertThat(answer()).isEqualTo(A);
        assertThat(events.get(events.size() - 1).causes()).contains("failback by alice from 127.0.0.1: maintenance");
        manager.hold(List.of(ANYONE));
        assertThat(answer()).isEqualTo(B);
    }

    @Test
    void anOverrideSurvivesAReloadAndExpires() throws IOException {
        fail();
        manager.setOverrides(
                List.of(new TrafficOverride(ALL_POLICIES, Setting.BACKUP, OPERATOR, now().plusSeconds(5))));
        assertThat(answer()).isEqualTo(B);
        load(config(POOLS, List.of(), policy("", "a", "b")));
        pass(4.9);
        assertThat(answer()).isEqualTo(B);
        pass(0.2);
        assertThat(answer()).isEqualTo(A);
        assertThat(events)
                .extracting(TrafficEvent::kind)
                .containsExactly(Kind.OVERRIDE_SET, Kind.FAILOVER, Kind.OVERRIDE_ENDED, Kind.FAILBACK);
    }

    @Test
    void forcesAnAddressOnlineUntilTheOverrideIsCleared() {
        OverrideTarget target = new OverrideTarget.Addresses("a", A);
        manager.setOverrides(List.of(new TrafficOverride(target, Setting.ONLINE, OPERATOR, null)));
        fail(A);
        assertThat(answer()).isEqualTo(A);
        assertThat(manager.clearOverride(target, OPERATOR)).isTrue();
        assertThat(answer()).isEqualTo(B);
        assertThat(manager.clearOverride(target, OPERATOR)).isFalse();
    }

    @Test
    void verdictsAndTheHoldDownSurviveAReloadThatChangesTheCheck() throws IOException {
        fail(A);
        events.clear();
        AddressPool otherPort = new AddressPool(
                "a", List.of(PoolAddress.of(A, 1, TrafficSamples.check(A, 443))), false, 8, new MinAvailable(1, false));
        load(config(List.of(POOLS.get(1), otherPort), List.of(), policy("", "a", "b")));
        assertThat(answer()).isEqualTo(B);
        assertThat(events).isEmpty();
        fail();
        pass(20);
        load(config(POOLS, List.of(), policy("10.0.0.0/8", "b", ""), policy("", "a", "b")));
        assertThat(answer()).isEqualTo(B);
        pass(10);
        assertThat(answer()).isEqualTo(A);
    }

    @Test
    void aPreparedConfigurationChangesNothing() throws IOException {
        manager.prepare(config(List.of(pool("c", "192.0.2.3")), List.of(), policy("", "c", "")));
        fail(A);
        assertThat(answer()).isEqualTo(B);
        assertThat(probed).containsOnly(A, B);
    }

    @Test
    void probesAnAddressOnceForAllItsPools() throws IOException {
        fail(A);
        load(config(List.of(pool("a", A), pool("b", B), pool("c", A)), List.of(), policy("", "c", "b")));
        assertThat(answer()).as("the new pool has the known verdict").isEqualTo(B);
        probed.clear();
        pass(5);
        assertThat(Collections.frequency(probed, A)).isEqualTo(5);
    }

    @Test
    void theVerdictRuleDecidesInPlaceOfTheLocalResult() {
        manager.useVerdictRule((address, local) -> new AddressHealth(Health.UP, "2 of 3 nodes"));
        fail(A);
        assertThat(answer()).isEqualTo(A);
        assertThat(manager.status().localResults().get(new AddressId("a", A)).health())
                .isEqualTo(Health.DOWN);
    }

    @Test
    void reportsTheAddressPoolsWhoseCheckCannotBeRun() {
        ofLiveAddresses = new ProbeResult(
                ProbeResult.Outcome.INCONCLUSIVE, ProbeResult.Layer.SELF, ProbeResult.Reason.NOT_RUN, "no such file");
        pass(20);
        assertThat(manager.blockedChecks()).containsOnlyKeys("a", "b");

        ofLiveAddresses = ProbeResult.passed(ProbeResult.Layer.L4);
        pass(20);
        assertThat(manager.blockedChecks()).isEmpty();
        assertThat(events)
                .extracting(TrafficEvent::kind)
                .containsExactly(Kind.CHECK_BLOCKED, Kind.CHECK_BLOCKED, Kind.CHECK_RESUMED, Kind.CHECK_RESUMED);
    }

    @Test
    void reloadsAChangedGeoipFileAndKeepsTheOldDataOfADamagedOne() throws IOException {
        fail();
        Path file = directory.resolve("country.mmdb");
        TrafficConfig config = config(POOLS, List.of(file), policy("country:CN", "b", ""), policy("", "a", ""));
        assertThatThrownBy(() -> manager.prepare(config)).hasMessageEndingWith("country.mmdb: not a readable file");
        new MmdbWriter().add("203.0.113.0/24", Map.of("country_code", "CN")).write(file);
        load(config);
        assertThat(answer()).isEqualTo(B);

        Files.writeString(file, "truncated");
        manager.checkFiles();
        manager.checkFiles();
        load(config);
        assertThat(answer()).isEqualTo(B);
        assertThat(manager.status().geoFiles().get(0).problem()).startsWith("not a usable MMDB file");

        new MmdbWriter().add("203.0.113.0/24", Map.of("country_code", "SG")).write(file);
        manager.checkFiles();
        assertThat(answer()).isEqualTo(A);
        assertThat(events).extracting(TrafficEvent::kind).containsExactly(Kind.GEOIP_FAILED, Kind.GEOIP_RELOADED);
    }
}
