package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.ClusterListener;
import io.millrace.sessionsync.cluster.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

class MailboxTest implements ClusterListener {

    private static final Member PEER = new Member("peer", 1);

    private final EngineCounters counters = new EngineCounters();
    private final Mailbox mailbox = new Mailbox(counters);
    private final List<String> heard = new ArrayList<>();

    @Override
    public void onMembers(Collection<Member> others, long nowNanos) {
        heard.add("members " + others.size());
    }

    @Override
    public void onFrame(Member from, byte[] bytes, int offset, int length, long nowNanos, long wallMillis) {
        heard.add("frame " + bytes[offset] + " of " + length + " at " + wallMillis);
    }

    private boolean take() throws InterruptedException {
        return mailbox.take(this, 0, () -> 42);
    }

    @Test
    void ofSeveralViewsTheLastIsToldAndBeforeFrames() throws InterruptedException {
        mailbox.putFrame(PEER, new byte[] {0, 7, 8}, 1, 2);
        mailbox.putView(List.of());
        mailbox.putView(List.of(PEER));

        while (take()) {}

        assertThat(heard).containsExactly("members 1", "frame 7 of 2 at 42");
        assertThat(counters.queuedBytes.get()).isZero();
    }

    @Test
    void aFloodIsDroppedBeyondItsBoundAndCountedWhileViewsStillCome() throws InterruptedException {
        byte[] frame = new byte[1 << 16];
        int fit = Mailbox.BYTES / frame.length;
        for (int i = 0; i < fit + 3; i++) {
            mailbox.putFrame(PEER, frame, 0, frame.length);
        }
        assertThat(counters.framesDropped.sum()).isEqualTo(3);

        mailbox.putView(List.of(PEER));
        assertThat(take()).isTrue();
        assertThat(heard).containsExactly("members 1", "frame 0 of 65536 at 42");
        mailbox.putFrame(PEER, frame, 0, frame.length);
        assertThat(counters.framesDropped.sum()).isEqualTo(3);
    }

    @Test
    void aMemberThatFloodsTakesNoRoomFromTheOthersAndNoTime() throws InterruptedException {
        Member flooder = new Member("flooder", 1);
        byte[] flood = new byte[1 << 16];
        int words = 100;
        for (int i = 0; i < 2 * Mailbox.BYTES / flood.length; i++) {
            mailbox.putFrame(flooder, flood, 0, flood.length);
        }
        long dropped = counters.framesDropped.sum();

        for (byte word = 1; word <= words; word++) {
            mailbox.putFrame(PEER, new byte[] {word}, 0, 1);
            mailbox.putFrame(flooder, flood, 0, flood.length);
        }
        for (int i = 0; i < 2 * words; i++) {
            take();
        }

        assertThat(heard).filteredOn(frame -> frame.endsWith("of 1 at 42")).hasSize(words);
        assertThat(counters.framesDropped.sum() - dropped)
                .as("of the flooder's")
                .isGreaterThanOrEqualTo(words);
        while (take()) {}
        assertThat(counters.queuedBytes.get()).isZero();
    }

    @Test
    void manySmallFramesAreBoundedAsWell() throws InterruptedException {
        for (int i = 0; i < Mailbox.FRAMES + 5; i++) {
            mailbox.putFrame(PEER, new byte[1], 0, 1);
        }
        assertThat(counters.framesDropped.sum()).isEqualTo(5);
        mailbox.putView(List.of(PEER));
        assertThat(take()).isTrue();
        assertThat(heard).contains("members 1");
    }
}
