package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** etcd's gRPC API, with etcdctl. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class EtcdIT {

    private static final String SERVER = """
            "$1" &
            await fetch 127.0.0.1:2379/health
            """;

    private static final String CLIENT = """
            export ETCDCTL_ENDPOINTS=$URL ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
            "$1" watch --rev 1 colour >events &
            "$1" lock --ttl 60 leader >holder &
            holder=$!
            "$1" put colour red >&2
            await grep red events
            await grep leader holder
            reload_and_upgrade
            printf 'value("colour") = "red"\\n\\nput colour green\\n\\n\\n' | "$1" txn | sed -n 1p
            await grep green events
            xargs <events
            "$1" get --prefix leader --keys-only | cmp - holder
            kill $holder
            "$1" lock leader echo next leader
            seq 150000 >large
            "$1" put large <large >&2
            "$1" get large --print-value-only | grep . | cmp - large
            "$1" snapshot save snapshot
            ("$1" get --rev 999 colour 2>&1 || true) | tail -1
            """;

    @EachSetup
    void aWatchAndALockStayOpen(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("gRPC", setup, directory)) {
            application.start(SERVER, Programs.etcd());
            assertThat(application.run(CLIENT, Programs.etcdctl())).isEqualTo("""
                    SUCCESS
                    PUT colour red PUT colour green
                    next leader
                    Snapshot saved at snapshot
                    Error: etcdserver: mvcc: required revision is a future revision
                    """);
        }
    }

    @Test
    void aListenerWithoutHttp2LogsTheMissingKey(@TempDir Path directory) throws Exception {
        Recipe recipe = Recipe.simplest("gRPC");
        recipe.file().withObject("/listeners/0").remove("http2");
        try (RecipeNode node = new RecipeNode(recipe, directory)) {
            node.awaitStart();

            Shell.Result result = Shell.HOST.attempt(
                    "env -i \"$1\" --endpoints 127.0.0.1:$2 get colour", Programs.etcdctl(), recipe.listenerPort());

            assertThat(result.exit()).isNotZero();
            node.awaitLog("the client speaks HTTP/2 (expected: http2:", 1);
        }
    }
}
