package io.millrace.proxy.node.problems;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.ClientCensus;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.netty.util.NetUtil;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a pool with a problem serves nearly nobody, second by second. */
class ServiceOutageTest {
    private final AtomicReference<@Nullable ClientCensus> census = new AtomicReference<>();
    private final ServiceOutage outage = new ServiceOutage(census);
    private final Place place = new Place(new OutcomeCounts(), Scope.POOL, 0);

    private void request(String address, int path, Cause cause, boolean usedToWork) {
        place.counts.add(cause);
        ClientCensus clients = census.get();
        if (clients != null) {
            clients.count(
                    ClientCensus.Visit.of(NetUtil.createInetAddressFromIpAddressString(address), path),
                    cause,
                    usedToWork);
        }
    }

    private void clients(int count, Cause cause) {
        IntStream.range(0, count).forEach(i -> request("192.0.2." + i, i, cause, true));
    }

    private boolean after(int seconds, Runnable traffic) {
        for (int second = 0; second < seconds; second++) {
            traffic.run();
            place.advance();
            outage.sample(!place.idle(), place.recent());
        }
        return outage.active();
    }

    @ParameterizedTest
    @CsvSource({
        "many clients get errors, 192.0.2., 8, 1, FAILED, backend_5xx, false, true",
        "a few clients get errors, 192.0.2., 7, 50, FAILED, backend_5xx, true, false",
        "one IPv6 network, 2001:db8::, 50, 50, FAILED, backend_5xx, true, false",
        "behind a NAT, 10.0.0., 1, 5, FAILED, backend_5xx, true, true",
        "one broken page behind a NAT, 10.0.0., 1, 1, FAILED, backend_5xx, true, false",
        "a scanner behind a NAT, 10.0.0., 1, 50, FAILED, backend_5xx, false, false",
        "all clients leave, 192.0.2., 8, 2, ABANDONED, slow_response, true, true",
        "bodies stall, 192.0.2., 8, 2, ABANDONED, stalled_body, true, true",
        "polls of one path, 192.0.2., 50, 1, ABANDONED, slow_response, true, false",
        "polls of many paths, 192.0.2., 50, 50, ABANDONED, slow_response, false, false",
        "long requests fill the pool, 192.0.2., 50, 50, SHED, overloaded, true, false"
    })
    void onlyManyClientsShowAnOutage(
            String name,
            String network,
            int clients,
            int paths,
            Outcome outcome,
            String word,
            boolean usedToWork,
            boolean expected) {
        Cause cause = new Cause(outcome, word);
        Runnable traffic = () ->
                IntStream.range(0, 100).forEach(i -> request(network + i % clients, i % paths, cause, usedToWork));
        assertThat(after(15, traffic)).as(name).isEqualTo(expected);
    }

    @Test
    void aFloodOfErrorsDoesNotOutweighClientsThatAreServed() {
        assertThat(after(15, () -> {
                    IntStream.range(0, 100).forEach(i -> clients(10, Cause.BACKEND_5XX));
                    clients(2, Cause.SERVED);
                }))
                .isFalse();
    }

    @Test
    void sheddingAnExcessIsNoOutage() {
        assertThat(after(15, () -> {
                    clients(200, new Cause(Outcome.SHED, "overloaded"));
                    clients(2, Cause.SLOW_RESPONSE);
                    clients(2, Cause.SERVED);
                }))
                .isFalse();
    }

    @Test
    void itEndsWithoutTrafficAndLaterEachTimeUntilClientsAreServed() {
        for (int round = 0; round < 2; round++) {
            for (int seconds : new int[] {30, 50, 90, 170, 170}) {
                assertThat(after(12, () -> clients(8, Cause.BACKEND_5XX))).isTrue();
                assertThat(after(seconds - 2, () -> {})).isTrue();
                assertThat(after(2, () -> {})).isFalse();
            }
            assertThat(after(12, () -> clients(8, Cause.BACKEND_5XX))).isTrue();
            assertThat(after(6, () -> clients(8, Cause.SERVED))).isFalse();
        }
    }
}
