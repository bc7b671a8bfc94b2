package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** One Prometheus that sends its samples to another. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class RemoteWriteIT {

    private static final String SERVER = """
            touch receiver.yaml
            prometheus --config.file receiver.yaml --storage.tsdb.path receiver --web.listen-address 127.0.0.1:9090 \
                --web.enable-remote-write-receiver &
            await fetch 127.0.0.1:9090/-/ready
            """;

    private static final String CLIENT = """
            sender=127.0.0.1:9091
            cat >sender.yaml <<END
            scrape_configs: [ { job_name: self, scrape_interval: 250ms, static_configs: [ { targets: [ "$sender" ] } ] } ]
            remote_write: [ { url: "$URL/api/v1/write", queue_config: { batch_send_deadline: 100ms } } ]
            END
            prometheus --config.file sender.yaml --storage.tsdb.path sender --web.listen-address $sender &
            has_sample_after() { fetch -G $URL/api/v1/query --data-urlencode "query=timestamp(up) > $1" | grep self; }
            await has_sample_after 0
            reload_and_upgrade
            end=$((EPOCHSECONDS + 2))
            await has_sample_after $end
            promtool query instant --time $end http://$sender 'up[1h]' >sent
            promtool query instant --time $end $URL 'up[1h]' | diff - sent
            sed -n 1p sent
            fetch $sender/metrics | sed -nE 's/^prometheus_remote_storage_samples_(failed|retried)_total.* /\\1: /p'
            """;

    @EachSetup
    void everySampleArrivesWithoutARetry(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("Prometheus", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    up{instance="127.0.0.1:9091", job="self"} =>
                    failed: 0
                    retried: 0
                    """);
        }
    }
}
