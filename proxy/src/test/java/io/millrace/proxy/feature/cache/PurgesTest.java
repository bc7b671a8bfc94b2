package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PurgesTest {

    /** A node whose cache is a set of URLs. */
    private static final class Member implements AutoCloseable {

        final Set<String> urls = new HashSet<>();
        final Decisions decisions;
        final Purges purges;

        Member(String name) {
            decisions = new Decisions(name, "site", null, OnDemandThread.named("decisions"), Clocks.SYSTEM);
            purges = new Purges(
                    decisions,
                    matches -> Set.copyOf(urls).stream()
                            .filter(matches)
                            .filter(urls::remove)
                            .count());
            decisions.open();
            fill();
        }

        void fill() {
            urls.addAll(List.of("a/1", "a/2", "b/1"));
        }

        long purge(String prefix, OverrideScope scope) throws DecisionRefusedException {
            return purges.purge(UrlPrefix.parse(prefix), origin(), scope).removed();
        }

        void purgeOthers(int count) throws DecisionRefusedException {
            for (int i = 0; i < count; i++) {
                purge("/other/" + i, OverrideScope.CLUSTER);
            }
        }

        void receiveFrom(Member peer) {
            decisions.refreshAfter(() -> decisions.shared().records().merge(peer.records()));
        }

        List<SharedRecord> records() {
            return decisions.shared().records().snapshot().records();
        }

        @Override
        public void close() {
            decisions.close();
        }
    }

    @AutoClose
    private final Member writer = new Member("n1");

    @AutoClose
    private final Member peer = new Member("n2");

    /** Long ago, as after a long partition. */
    private static Origin origin() {
        return new Origin("ann", "::1", "", Instant.parse("2020-01-02T03:04:05Z"));
    }

    @Test
    void aClusterPurgeAppliesOnceOnEachNode() throws Exception {
        assertThat(writer.purge("a", OverrideScope.CLUSTER)).isEqualTo(2);
        peer.receiveFrom(writer);
        assertThat(peer.urls).containsExactly("b/1");

        peer.fill();
        writer.purgeOthers(1);
        peer.receiveFrom(writer);
        assertThat(peer.urls).hasSize(3);

        assertThat(writer.purge("a", OverrideScope.CLUSTER)).isZero();
        peer.receiveFrom(writer);
        assertThat(peer.urls).containsExactly("b/1");
    }

    @Test
    void aNodePurgeWritesNoRecord() throws Exception {
        assertThat(writer.purge("/1", OverrideScope.NODE)).isEqualTo(2);
        assertThat(writer.records()).isEmpty();
    }

    @Test
    void aNodeThatReturnsCatchesUpWithAFullRing() throws Exception {
        writer.purgeOthers(5);
        peer.receiveFrom(writer);
        writer.purge("a/1", OverrideScope.CLUSTER);
        writer.purgeOthers(Purges.SLOTS - 1);
        peer.receiveFrom(writer);
        assertThat(peer.urls).containsOnly("a/2", "b/1");
    }

    @Test
    void aNodeThatHasMissedAPurgeDropsEverythingOnce() throws Exception {
        writer.purgeOthers(Purges.SLOTS + 1);
        peer.receiveFrom(writer);
        assertThat(peer.urls).isEmpty();
        assertThat(writer.urls).hasSize(3);

        peer.fill();
        writer.purgeOthers(1);
        peer.receiveFrom(writer);
        assertThat(peer.urls).hasSize(3);
    }

    @Test
    void purgesTakeFewRecordsAndNoRoomOfOverrides() throws Exception {
        writer.purgeOthers(3 * Purges.SLOTS);
        assertThat(writer.records()).hasSize(Purges.SLOTS);
        assertThat(writer.decisions.view().active()).isEmpty();
    }

    @Test
    void aRecordOfALaterFormatPurgesEverything() {
        Edit later = Edit.set(new RecordKey("cache-purge", "n3/0"), "2 tag=news", origin().at());
        peer.decisions.write(OverrideScope.CLUSTER, origin(), List.of(later));
        assertThat(peer.urls).isEmpty();
    }
}
