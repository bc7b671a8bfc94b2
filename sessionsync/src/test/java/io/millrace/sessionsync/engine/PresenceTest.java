package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class PresenceTest {

    private static final int LONG_MILLIS = 60_000;

    @Test
    void somebodyIsThereWhoListensAndDoesNotEvenAccept() throws Exception {
        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            InetSocketAddress there = (InetSocketAddress) busy.getLocalSocketAddress();
            assertThat(Presence.anyAt(List.of(LiveNode.free(), there), LONG_MILLIS))
                    .isTrue();
        }
    }

    /* Where a host has no IPv6 the second one cannot even be tried. */
    @Test
    void anAddressThatCannotBeReachedFromHereKeepsNobodyFromBeingFound() throws Exception {
        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            List<InetSocketAddress> seeds = List.of(
                    InetSocketAddress.createUnresolved("nowhere.invalid", 7946),
                    new InetSocketAddress("::1", LiveNode.free().getPort()),
                    (InetSocketAddress) busy.getLocalSocketAddress());
            assertThat(Presence.anyAt(seeds, LONG_MILLIS)).isTrue();
        }
    }

    @Test
    void nobodyIsThereWhereConnectionsAreRefusedWhichIsKnownAtOnce() {
        long began = System.nanoTime();
        assertThat(Presence.anyAt(List.of(LiveNode.free(), LiveNode.free()), LONG_MILLIS))
                .isFalse();
        assertThat(Presence.anyAt(List.of(), LONG_MILLIS)).isFalse();
        assertThat(System.nanoTime() - began).isLessThan(LONG_MILLIS * 1_000_000L);
    }
}
