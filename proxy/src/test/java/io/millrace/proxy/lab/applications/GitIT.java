package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Git's smart HTTP protocol, behind Apache. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class GitIT {

    private static final String SERVER = """
            git config --global core.compression 0
            git init -q --bare -b main shop.git
            git -C shop.git config http.receivepack true
            start_apache alias env cgi <<END
            SetEnv GIT_PROJECT_ROOT $PWD
            SetEnv GIT_HTTP_EXPORT_ALL
            SetEnv HOME $PWD
            ScriptAlias /git/ $(git --exec-path)/git-http-backend/
            END
            """;

    private static final String CLIENT = """
            export GIT_SSL_CAINFO=$SSL_CERT_FILE EMAIL=lab@example.com GIT_AUTHOR_NAME=lab GIT_COMMITTER_NAME=lab
            remote=$URL/git/shop.git
            git init -q -b main work
            large_file work/large
            git -C work add large
            git -C work commit -qm large
            in_flight git -C work push -q $remote main
            git clone -q $remote clone
            cmp work/large clone/large

            # With this many branches, git compresses its request.
            git -C work rm -q large
            for n in {1..50}; do
                git -C work commit -qm "change $n" --allow-empty
                git -C work branch topic-$n
            done
            git -C work push -q --all $remote
            git -C clone -c protocol.version=0 pull -q
            git -C clone rev-list --count --all
            git clone -q --depth 1 $remote shallow
            git -C shallow log --format=%s
            """;

    @EachSetup
    void clonesHaveWhatWasPushed(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("Git", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    51
                    change 50
                    """);
        }
    }
}
