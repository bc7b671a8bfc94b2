package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A start with a range among the ephemeral ports, as FTP servers commonly have. */
@Tag("process")
@ExtendWith(OwnNetwork.class)
class EphemeralRangeIT {

    @Test
    void theWarmUpLeavesNoPortOfTheRangeInUse(@TempDir Path directory) throws Exception {
        Files.writeString(Path.of("/proc/sys/net/ipv4/ip_local_port_range"), "40000 44999");
        Path file = Files.writeString(directory.resolve("millrace.yaml"), """
                node: { state-dir: off }
                listeners: [ { name: ftp, bind: ":40000-43899", protocol: tcp, pool: ftp } ]
                pools: [ { name: ftp, endpoints: [ 127.0.0.1:21 ] } ]
                """);
        try (MillraceProcess millrace =
                new MillraceProcess(List.of("-Dmillrace.rehearsal.exchanges=200"), "run", file.toString())) {
            millrace.awaitLine(line -> line.contains("Node pool ") || line.contains("cannot bind"));

            assertThat(millrace.lines()).anyMatch(line -> line.endsWith("on 0.0.0.0:40000-43899"));
        }
    }
}
