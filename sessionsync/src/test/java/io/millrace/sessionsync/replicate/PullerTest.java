package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.wire.FrameReader;
import io.millrace.sessionsync.wire.Heard;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class PullerTest {

    private static final long EMPTY = 1;
    private static final long FULL = 2;
    private static final int BUCKETS = 1 << 14;

    private record Pull(long id, long table, int from, int to) {
        int buckets() {
            return to - from;
        }
    }

    private final Deque<Pull> pulls = new ArrayDeque<>();
    private final Settings settings = Settings.of(new Member("late", 1), List.of());
    private final Post post = new Post((to, lane, frame) -> pulls.add(read(frame)), 1, Pace.UNBROKEN);
    private final Puller puller =
            new Peer(new Member("donor", 2), new Store(settings, record -> {}, Pace.UNBROKEN), post).puller();

    @Test
    void asksForFewBucketsOfATableAtFirstHoweverEmptyTheOneBeforeWas() {
        puller.want(EMPTY, 0, BUCKETS);
        puller.want(FULL, 0, BUCKETS);
        puller.turn(0);
        int most = 0;
        while (pulls.element().table() == EMPTY) {
            most = Math.max(most, pulls.element().buckets());
            answer(0);
        }
        assertThat(most).isEqualTo(1_024);
        assertThat(pulls).hasSize(4).allMatch(pull -> pull.buckets() == 16);
        answer(Donor.PART);
        assertThat(pulls.getLast().buckets()).as("after a full answer").isEqualTo(16);
    }

    @Test
    void asksNoMoreForATableThatThePeerLacksAndGoesOnWithTheNextOne() {
        puller.want(EMPTY, 0, BUCKETS);
        puller.want(FULL, 0, 4);
        puller.turn(0);
        assertThat(pulls).hasSize(4).allMatch(pull -> pull.table() == EMPTY);
        puller.onUnknown(pulls.remove().id());
        puller.turn(0);
        assertThat(pulls.getLast().table()).isEqualTo(FULL);
        assertThat(puller.takeFailed()).isTrue();
        while (!pulls.isEmpty()) {
            answer(0);
        }
        assertThat(puller.idle()).isTrue();
    }

    private void answer(int entries) {
        puller.onPiece(pulls.remove().id(), 0, true, entries);
        puller.turn(0);
    }

    private static Pull read(byte[] frame) {
        Heard heard = new Heard();
        new FrameReader(Pace.UNBROKEN).read(frame, 0, frame.length, heard);
        long[] said = Arrays.stream(heard.said.get(1).split(" "))
                .skip(1)
                .mapToLong(Long::parseLong)
                .toArray();
        return new Pull(said[0], said[1], (int) said[2], (int) said[3]);
    }
}
