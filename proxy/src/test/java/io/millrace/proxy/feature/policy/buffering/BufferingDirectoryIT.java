package io.millrace.proxy.feature.policy.buffering;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.admin.RunningNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class BufferingDirectoryIT {

    @Test
    void bodiesGoToAConfiguredStateDirectoryButNotToTheDefaultOne(@TempDir Path state) throws Exception {
        assertThat(directory("state-dir: '" + state + "'", List.of())).isEqualTo(state);
        assertThat(directory("", List.of(new StateDirectory(state)))).isNotEqualTo(state);
    }

    private static Path directory(String nodeKey, List<?> supplied) throws Exception {
        ConfigReader.Result read = ConfigReader.read("lb.yaml", """
                node: { workers: 1, %s }
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: app, buffering: on } ]
                pools: [ { name: app, endpoints: [ 127.0.0.1:9 ] } ]
                """.formatted(nodeKey));
        assertThat(read).isInstanceOf(ConfigReader.Valid.class);
        try (RunningNode running = RunningNode.start(null, (ConfigReader.Valid) read, Inheritance.none(), supplied)) {
            running.node().stop(Duration.ZERO);
            return running.node().context().part(BufferingPart.class).disk.directory();
        }
    }
}
