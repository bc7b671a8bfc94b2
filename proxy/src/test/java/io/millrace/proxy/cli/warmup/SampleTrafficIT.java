package io.millrace.proxy.cli.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.ExpectedLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lab")
@ExpectedLog("private key .*sample.pem|ENDPOINT_|FAILOVER|PANIC_")
final class SampleTrafficIT implements SampleTraffic.Pace {

    @TempDir
    private Path directory;

    @Test
    void theSampleOfEveryListenerAndRouteServesItsClients() throws Exception {
        Shape shape = Shape.of(Sites.read(directory, Sites.EVERYTHING));
        Set<String> protocols = new HashSet<>();
        Path temporary;

        try (Backends backends = new Backends(70_000);
                SampleConfig site = new SampleConfig(shape, backends);
                SampleTraffic traffic = new SampleTraffic(backends, site)) {
            backends.start();
            temporary = site.certificateFile().getParent();
            for (Shape.Listener all : shape.listeners()) {
                List<SampleTraffic.Episode> episodes = new ArrayList<>(traffic.episodes(all));
                for (Shape.Route route : all.routes().subList(1, all.routes().size())) {
                    episodes.addAll(traffic.episodes(new Shape.Listener(
                            all.protocol(), false, false, all.proxyProtocol(), all.settings(), true, List.of(route))));
                }
                for (SampleTraffic.Episode episode : episodes) {
                    protocols.add(episode.name());
                    assertThat(traffic.play(episode, 100, this))
                            .as("%s of %s", episode.name(), episode.config().listeners())
                            .isGreaterThan(0.5);
                }
            }
        }

        assertThat(protocols).containsOnly("http", "https", "HTTP/2", "HTTP/3", "tcp", "tls", "tls-passthrough", "udp");
        assertThat(temporary).doesNotExist();
    }

    @Override
    public void await() {}

    @Override
    public boolean isOver() {
        return false;
    }
}
