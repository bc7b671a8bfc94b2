package io.millrace.proxy.feature.kubernetes.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.discovery.RegistryServer;
import io.millrace.proxy.feature.kubernetes.FakeApi;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class LeaseTest {

    @AutoClose
    private final FakeApi api = new FakeApi();

    private final RegistryClients clients = new RegistryClients(new OutgoingHttp());
    private long seconds;
    private final Lease one = lease("one");
    private final Lease two = lease("two");

    LeaseTest() throws IOException {}

    private Lease lease(String identity) {
        RegistryServer server = new RegistryServer(URI.create(api.url()), null, null);
        return new Lease(
                (method, path, body) -> clients.callKubernetes(server, method, path, body),
                "system",
                "lease",
                identity,
                () -> TimeUnit.SECONDS.toNanos(seconds));
    }

    @Test
    void aSilentHolderStopsBeforeAnotherTakesOver() {
        for (seconds = 0; seconds <= 40; seconds += 4) {
            if (seconds <= 20 || seconds == 40) {
                one.renew();
            }
            two.renew();
            assertThat(List.of(one.isHeld(), two.isHeld()))
                    .as("at %d s", seconds)
                    .containsExactly(seconds < 30, seconds > 35);
        }
    }

    @Test
    void aReleasedLeaseIsTakenAtOnce() {
        one.renew();
        one.release();
        two.renew();
        assertThat(List.of(one.isHeld(), two.isHeld())).containsExactly(false, true);
    }

    @Test
    void missingRightsAreReported() {
        api.fail(".*", 403);
        one.renew();
        assertThat(one.isHeld()).isFalse();
        assertThat(one.problem()).contains("403");
    }
}
