package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Fallback;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

final class FallbackRouteTest {
    private static final InetAddress OWN = InetAddress.ofLiteral("192.0.2.1");
    private static final InetAddress OTHER = InetAddress.ofLiteral("2001:db8::2");

    @Test
    void prefersAFallbackAddressAfterSeveralConnectsUntilATrialSucceeds() {
        Endpoint endpoint = Endpoints.at("app", "a", new InetSocketAddress(OWN, 80));
        FallbackRoute route = new FallbackRoute(endpoint, Fallback.at(OTHER, null));
        for (int i = 0; i < FallbackRoute.CONNECTS_TO_SWITCH; i++) {
            assertThat(route.order(0)).containsExactly(OWN, OTHER);
            route.onConnected(OTHER);
        }
        assertThat(route.order(FallbackRoute.TRIAL_NANOS - 1)).containsExactly(OTHER, OWN);
        assertThat(route.order(FallbackRoute.TRIAL_NANOS)).startsWith(OWN);
        assertThat(route.order(FallbackRoute.TRIAL_NANOS)).startsWith(OTHER);

        route.onConnected(OWN);
        assertThat(route.order(FallbackRoute.TRIAL_NANOS)).startsWith(OWN);
        assertThat(endpoint.connectionGeneration()).isZero();
        route.leave();
        assertThat(endpoint.connectionGeneration()).isOne();
    }
}
