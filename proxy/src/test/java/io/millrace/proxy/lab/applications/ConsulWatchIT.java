package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Consul's long polls. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class ConsulWatchIT {

    private static final String SERVER = """
            "$1" agent -dev -node lab -hcl 'disable_update_check = true' &
            await fetch -X PUT -d red 127.0.0.1:8500/v1/kv/colour
            """;

    private static final String CLIENT = """
            export CONSUL_HTTP_ADDR=$URL
            "$1" watch -type key -key colour 'grep -Po "Value\\": ?\\"\\K[^\\"]*" | base64 -d; echo' >events 2>&1 &
            await grep -x red events
            # Consul's client would hide a lost connection with a retry.
            index=$(fetch -o /dev/null -w '%header{x-consul-index}' $URL/v1/kv/colour)
            fetch -v "$URL/v1/kv/colour?raw&index=$index" >polled 2>trace &
            await grep '> GET' trace
            reload_and_upgrade
            # The open polls outlast the old process's grace period, and the default response-head timeout.
            sleep 62
            "$1" kv put colour green >&2
            await grep -x green events
            "$1" kv put colour blue >&2
            await grep -x blue events
            wait $!
            echo "polled: $(<polled)"
            cat events
            """;

    @EachSetup
    void aWatchSeesEveryChangeWithoutAnError(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("Long polls", setup, directory)) {
            application.start(SERVER, Programs.consul());
            assertThat(application.run(CLIENT, Programs.consul())).isEqualTo("""
                    polled: green
                    red
                    green
                    blue
                    """);
        }
    }
}
