package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.sessionsync.shared.NodeReports;
import io.millrace.sessionsync.shared.SharedState;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * The numbers and names that other nodes, other releases and stored files rely on. Add a line for a new one. Never
 * change or reuse the left side of a line.
 */
class DeclarationsTest {

    @Test
    void reportTopicsAreUniqueAndKeepTheirNumbers() throws Exception {
        Map<String, ReportTopic> topics = Declarations.of(ReportTopic.class);
        assertThat(topics.values())
                .allSatisfy(topic ->
                        assertThat(topic.number()).isStrictlyBetween(SharedState.APPLIED_TOPIC, NodeReports.TOPICS));
        assertPinned(topics, ReportTopic::number, """
                1 = AddressVotes.ROLL_TOPIC
                2 = AddressVotes.VOTES_TOPIC
                3 = NodeConditions.TOPIC
                4 = DemandSampling.DEMAND_TOPIC
                6 = Measurement.TOPIC
                7 = DrillReports.REPORT_TOPIC
                8 = TicketSharing.TOPIC
                9 = ClusterPeers.TOPIC
                10 = DemandExchange.TOPIC
                11 = DemandSampling.LEARNED_TOPIC
                12 = FlowPeers.TOPIC
                13 = CookieSecretSharing.TOPIC
                15 = ClusterCalls.TOPIC
                """);
    }

    @Test
    void recordKindsAreUniqueAndKeepTheirNames() throws Exception {
        assertPinned(Declarations.of(RecordKind.class), RecordKind::name, """
                ban/1 = BanRecords.KIND
                cache-purge = Purges.KIND
                dns-address = TrafficOverrides.ADDRESS
                dns-failback = TrafficHolds.FAILBACK
                dns-hold = TrafficHolds.HOLD
                dns-policy = TrafficOverrides.POLICY
                drill = DrillRecords.KIND
                failback = PoolHolds.FAILBACK
                hold = HoldRecord.KIND
                link-state = LinkDrains.KIND
                node-state = NodeDrains.KIND
                pool-rename/1 = PoolRenames.KIND
                reload = RolloutRecords.KIND
                state = OverrideKey.STATE
                weight = OverrideKey.WEIGHT
                """);
    }

    /** Add none here: a new message is a {@link StateMessage}, whose format {@link UpgradeMessagesTest} checks. */
    @Test
    void theOnlyBinaryUpgradeMessagesAreTheReleasedOnes() throws Exception {
        assertPinned(Declarations.of(TransferMessage.Kind.class), TransferMessage.Kind::name, """
                cache-entries/1 = CacheTransfer.ENTRIES
                cache-removals/1 = CacheTransfer.REMOVALS
                cluster = ClusterUpgrade.MEMBERSHIP
                cluster peer = ClusterUpgrade.PEER
                connections = ConnectionCodec.KIND
                cookie secret = SecretsUpgrade.COOKIE_SECRET
                copied = UpgradeProtocol.COPIED
                decisions = DecisionUpgrade.DECISIONS
                done = UpgradeProtocol.DONE
                host name = HealthUpgrade.HOST_NAME
                listening-socket = InheritedSockets.KIND
                listening-sockets-taken = ListenerUpgrade.TAKEN
                node = UpgradeProtocol.GREETING
                offered = UpgradeProtocol.OFFERED
                paused = UpgradeProtocol.PAUSED
                pool health = HealthUpgrade.POOL
                progress = UpgradeProtocol.PROGRESS
                quic-relay/1 = UpgradeRelay.KIND
                released = UpgradeProtocol.RELEASED
                result = UpgradeProtocol.RESULT
                serving = UpgradeProtocol.SERVING
                session secret = SessionUpgrade.SECRET
                sessions = SessionUpgrade.SESSIONS
                started = UpgradeProtocol.STARTED
                successor = UpgradeProtocol.SUCCESSOR
                ticket keys = SecretsUpgrade.TICKET_KEYS
                udp-flow-sockets = FlowTransfer.SOCKETS
                udp-flows = FlowTransfer.FLOWS
                upgrade = UpgradeProtocol.REQUEST
                warm = UpgradeProtocol.WARM
                """);
    }

    @Test
    void upgradeMessagesAreUniqueAndThoseInJsonHaveAVersion() throws Exception {
        assertThat(Declarations.of(StateMessage.class).values().stream().map(message -> message.kind()))
                .isNotEmpty()
                .doesNotHaveDuplicates()
                .doesNotContainAnyElementsOf(
                        Declarations.of(TransferMessage.Kind.class).values())
                .allMatch(kind -> kind.name().matches("[a-z-]+/[0-9]+"));
    }

    private static <T> void assertPinned(Map<String, T> declared, Function<T, Object> id, String pinned) {
        assertThat(declared.values()).doesNotHaveDuplicates();
        assertThat(declared.entrySet())
                .map(each -> id.apply(each.getValue()) + " = " + each.getKey().replaceFirst("^[a-z0-9.]+", ""))
                .containsExactlyInAnyOrderElementsOf(pinned.lines().toList());
    }
}
