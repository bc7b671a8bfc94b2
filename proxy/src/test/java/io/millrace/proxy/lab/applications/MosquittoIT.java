package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** An MQTT broker with its clients. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class MosquittoIT {

    private static final String SERVER = """
            mosquitto -p 1884 2>broker.log &
            await mosquitto_pub -p 1884 -t news -r -m 0
            """;

    private static final String CLIENT = """
            mosquitto_sub -p $PORT -i reader -t news -q 2 >received &
            await grep -x 0 received
            count() {
                local n=0
                until [[ -e upgraded ]]; do echo $((++n)); sleep 0.05; done
                echo last
            }
            count | tee sent | mosquitto_pub -p $PORT -i writer -t news -q 2 -l &
            await grep -x 3 received
            reload_and_upgrade
            await grep last received
            sed 1d received | cmp - sent
            grep -oE 'as (reader|writer)' broker.log
            """;

    @EachSetup
    void eachMessageArrivesOnceOnOneConnection(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("MQTT", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    as reader
                    as writer
                    """);
        }
    }
}
