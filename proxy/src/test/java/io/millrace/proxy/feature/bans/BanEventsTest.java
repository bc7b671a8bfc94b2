package io.millrace.proxy.feature.bans;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BanEventsTest {

    @Test
    void aFloodOfBansLeavesRoomInTheJournalAndIsCounted() {
        List<Change> journal = new ArrayList<>();
        AtomicLong clock = new AtomicLong(-7);
        BanEvents events = new BanEvents(journal::add, clock::get);
        Ban ban = BanTableTest.ban("192.0.2.1", 10);

        for (int i = 0; i < 1_000; i++) {
            events.banned(ban, false);
        }
        assertThat(journal).hasSize(20);

        clock.addAndGet(TimeUnit.MINUTES.toNanos(5));
        events.ended(ban, null);
        events.ended(ban, null);
        assertThat(journal).hasSize(21);
        assertThat(journal.getLast().causes().toString()).contains("has expired", "without an event: 980");
    }
}
