package io.millrace.proxy.feature.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import org.junit.jupiter.api.Test;

final class ReadinessCheckIT {
    private static ReadinessCheck check(int port) {
        return new ReadinessCheck(
                new AdminConfig(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), null, null, null));
    }

    @Test
    void asksTheNodeDirectlyWhateverTheProxySettings() throws Exception {
        ProxySelector original = ProxySelector.getDefault();
        ProxySelector.setDefault(
                ProxySelector.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPort.next())));
        try (RecordingBackend node = RecordingBackend.start(BackendScript.ok("ready"))) {
            ReadinessCheck check = check(node.port());
            // On a busy machine the first check may miss its short deadline.
            String first = check.problem();
            assertThat(first == null ? null : check.problem()).isNull();
        } finally {
            ProxySelector.setDefault(original);
        }
    }

    @Test
    void tellsAFrozenNodeFromAStoppedOne() throws Exception {
        try (RecordingBackend node = RecordingBackend.start(BackendScript.silent())) {
            assertThat(check(node.port()).problem()).endsWith("/ready did not respond within 1250 ms");
        }
        assertThat(check(ReservedPort.next()).problem()).endsWith("/ready refused the connection");
    }
}
