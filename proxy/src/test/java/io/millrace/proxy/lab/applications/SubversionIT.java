package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Subversion behind Apache. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class SubversionIT {

    private static final String SERVER = """
            svnadmin create repository
            start_apache dav dav_svn <<END
            <Location /svn>
                Dav svn
                SVNPath $PWD/repository
            </Location>
            END
            """;

    private static final String CLIENT = """
            svn() { command svn --non-interactive --config-option servers:global:ssl-authority-files=$SSL_CERT_FILE "$@"; }
            svn -q mkdir -m start $URL/svn/trunk
            svn -q checkout $URL/svn/trunk work
            large_file work/large
            # A checkout pipelines its requests for these files.
            for n in {1..150}; do seq $n 2000 >"work/ü $n.txt"; done
            svn -q add work/*
            svn -q propset svn:mime-type text/plain work/*.txt
            svn -q commit -m add work
            in_flight svn -q checkout $URL/svn/trunk second
            diff -r -x .svn work second
            svn -q move 'work/ü 1.txt' work/renamed
            echo changed >'work/ü 2.txt'
            svn -q commit -m rename work
            svn -q copy -m branch $URL/svn/trunk $URL/svn/branch
            svn -q switch $URL/svn/branch second
            diff -r -x .svn work second
            svn cat "$URL/svn/branch/ü 2.txt"
            svn log $URL/svn/branch/renamed | grep -x '[a-z]\\+'
            """;

    @EachSetup
    void commitsBranchesAndRenamesArrive(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("WebDAV and Subversion", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    changed
                    branch
                    rename
                    add
                    """);
        }
    }
}
