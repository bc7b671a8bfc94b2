package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** MariaDB, whose protocol starts with a greeting from the server. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class MariaDbIT {

    private static final String SERVER = """
            mkdir data
            mariadbd --no-defaults --datadir $PWD/data --socket $PWD/socket --bind-address 127.0.0.1 --port 3307 \
                --skip-grant-tables --skip-name-resolve --max-allowed-packet 100M &
            await mariadb --no-defaults -S socket -e 'create database shop; create table shop.files (content longblob)'
            """;

    private static final String CLIENT = """
            sql() { mariadb --no-defaults -h 127.0.0.1 -P $PORT --skip-reconnect --local-infile -N shop -e "$1"; }
            large_file large
            base64 -w 65536 large >rows
            in_flight sql "begin; load data local infile 'rows' into table files; commit"
            sql 'select content from files' | cmp - rows
            sql 'select sum(length(from_base64(content))) from files'
            """;

    @EachSetup
    void aTransactionStaysOpen(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("MariaDB", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    41943040
                    """);
        }
    }
}
