package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AttendanceTest {

    private static final InetSocketAddress SELF = at("192.0.2.1");
    private static final InetSocketAddress SECOND = at("192.0.2.2");
    private static final InetSocketAddress THIRD = at("192.0.2.3");

    private final Map<String, InetSocketAddress> members = new HashMap<>();
    private final Set<InetSocketAddress> refusing = new HashSet<>();
    private final Attendance attendance = new Attendance(SELF, () -> members, refusing::contains);

    private static InetSocketAddress at(String literal) {
        return new InetSocketAddress(InetAddress.ofLiteral(literal), 7946);
    }

    private void comesAndGoes(String name, InetSocketAddress address) {
        members.put(name, address);
        attendance.noteMembers();
        members.remove(name);
    }

    @Test
    void listsTheSeedsWhereNoKnownNodeWasSeen() {
        InetSocketAddress unknown = InetSocketAddress.createUnresolved("lb.invalid", 7946);
        attendance.onSeeds(Set.of(SELF, SECOND, THIRD, unknown, at("127.0.1.1"), at("2001:db8::2")));
        comesAndGoes("b", SECOND);

        assertThat(attendance.seedsBesides(Set.of("b"))).containsOnly(THIRD, unknown);
        assertThat(attendance.seedsBesides(Set.of())).containsOnly(SECOND, THIRD, unknown);
    }

    @Test
    void aListedNodeIsGoneOnlyIfItHasStoppedAndItsPortRefuses() {
        attendance.onSeeds(Set.of(SECOND));
        comesAndGoes("b", SECOND);
        assertThat(attendance.isGone("b", true)).isFalse();

        refusing.add(SECOND);
        assertThat(attendance.isGone("b", false)).isFalse();
        assertThat(attendance.isGone("b", true)).isTrue();
    }

    @Test
    void aNodeThatWasNotListedWhenItLeftIsGoneOnlyIfItHasStopped() {
        attendance.onSeeds(Set.of(SECOND, THIRD));
        members.put("b", SECOND);
        attendance.onSeeds(Set.of(THIRD));
        members.clear();
        attendance.onSeeds(Set.of());

        assertThat(attendance.isGone("b", false)).isFalse();
        assertThat(attendance.isGone("b", true)).isTrue();
    }

    @Test
    void aLostNodeThatLeavesTheSeedsIsGoneUntilItReturns() {
        attendance.onSeeds(Set.of(SECOND));
        comesAndGoes("b", SECOND);
        attendance.onSeeds(Set.of());
        assertThat(attendance.isGone("b", false)).isTrue();

        attendance.onSeeds(Set.of(SECOND));
        assertThat(attendance.seedsBesides(Set.of("b"))).containsOnly(SECOND);
        comesAndGoes("b", SECOND);
        assertThat(attendance.isGone("b", false)).isFalse();
    }

    @Test
    void aNodeIsGoneOnceAnotherHasItsAddress() {
        attendance.onSeeds(Set.of(SECOND));
        comesAndGoes("b", SECOND);
        comesAndGoes("c", SECOND);

        assertThat(attendance.isGone("b", false)).isTrue();
        assertThat(attendance.isGone("c", false)).isFalse();
    }
}
