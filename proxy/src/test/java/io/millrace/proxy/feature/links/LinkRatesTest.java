package io.millrace.proxy.feature.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.feature.links.LinkRates.Traffic;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LinkRatesTest {

    @Test
    void thePeaksOfTheLastDayPassToASuccessor() {
        LinkRates old = new LinkRates();
        for (int second = 0; second < 100; second++) {
            old.add(Map.of("one", new Traffic(second < 5 ? 0 : 1_000, 0)), TimeUnit.SECONDS.toNanos(second));
        }
        StateMessage<LinkRates.SavedRates> kind = new StateMessage<>("rates", LinkRates.SavedRates.class);

        LinkRates next = new LinkRates();
        kind.receive(kind.of(old.save()), next::restore);
        next.add(Map.of("one", Traffic.NONE), 0);
        next.add(Map.of("one", Traffic.NONE), TimeUnit.SECONDS.toNanos(1));

        assertThat(next.peak("one")).isEqualTo(Traffic.NONE);
        assertThat(next.lastDay()).contains(Map.of("one", new Traffic(4_000, 0)));
    }
}
