package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProductionStudyTest {
    @Test
    void theRequestHasTheSizeOfABrowsers() {
        BrowserRequest request = BrowserRequest.repeated();

        assertThat(request.headers()).hasSize(13);
        assertThat(String.join("\r\n", request.headers()).length()).isBetween(1550, 1700);
        assertThat(request.headers().get(12).split("; ")).hasSize(8);
    }

    @Test
    void failedRequestsOfH2loadAreErrorsAndDoNotCountAsWork() {
        Load load = H2load.parse(
                "requests: 1200 total, 1264 started, 1200 done, 1150 succeeded, 50 failed, 2 errored, 0 timeout\n", 2);

        assertThat(load.completed()).isEqualTo(1150);
        assertThat(load.errors()).isEqualTo(Map.of("failed", 50L));
    }

    @Test
    void thePeakIsTheFirstRateBelowSaturationThatIsHeldTwice() {
        Iterator<Boolean> held = List.of(false, true, false, true, true).iterator();

        assertThat(PeakRate.search(10_000, rate -> held.next())).isEqualTo(8100);
        assertThatThrownBy(() -> PeakRate.search(10_000, rate -> false))
                .isInstanceOf(CannotCompare.class)
                .hasMessageContaining("--rate");
    }

    @Test
    void outputWithoutCountsIsShown() {
        assertThatThrownBy(() -> H2load.parse("Could not connect to host", 2))
                .isInstanceOf(CannotCompare.class)
                .hasMessageContaining("Could not connect to host");
    }
}
