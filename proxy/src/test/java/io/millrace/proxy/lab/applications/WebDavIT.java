package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Apache's WebDAV, with the litmus suite and curl. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class WebDavIT {

    private static final String SERVER = """
            mkdir -p www/dav/dir
            seq 5000 >www/dav/doc.txt
            # Apache gives a weak ETag to a file that has just changed.
            touch -d yesterday www/dav/doc.txt
            start_apache dav dav_fs headers <<END
            DavLockDB locks
            <Location /dav>
                Dav On
            </Location>
            <Files *.txt>
                ForceType text/plain
                Header set Cache-Control max-age=600
            </Files>
            END
            """;

    private static final String CLIENT = """
            large_file large
            in_flight fetch -o /dev/null -T large $URL/dav/large
            fetch $URL/dav/large | cmp - large

            # A dump that starts slowly.
            (echo head; sleep 35; echo tail) | fetch -o /dev/null -T - $URL/dav/dump &
            TESTS='basic copymove props locks' litmus -k $URL/dav/ | tee /dev/stderr | grep -ao '[0-9]* passed.*failed'
            # Over TLS, litmus skips one of these tests.
            TESTS=http litmus $URL/dav/ >&2

            tag=$(fetch -o /dev/null -w '%header{etag}' $URL/dav/doc.txt)
            echo "current tag: $(status -X PUT -d second -H "If-Match: $tag" $URL/dav/doc.txt)"
            echo "old tag: $(status -X PUT -d lost -H "If-Match: $tag" $URL/dav/doc.txt)"
            echo "after PUT: $(fetch $URL/dav/doc.txt)"
            fetch -o /dev/null -X PUT -d third $URL/dav/draft
            fetch -X MOVE -H "Destination: $URL/dav/doc.txt" $URL/dav/draft
            echo "after MOVE: $(fetch $URL/dav/doc.txt)"
            fetch -o /dev/null -w 'redirect: %{redirect_url}\\n' $URL/dav/dir | sed "s|$URL||"
            wait $!
            fetch $URL/dav/dump
            """;

    @EachSetup
    void litmusPassesAndEditsAreSeen(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("WebDAV and Subversion", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    16 passed, 0 failed
                    13 passed, 0 failed
                    30 passed, 0 failed
                    41 passed, 0 failed
                    current tag: 204
                    old tag: 412
                    after PUT: second
                    after MOVE: third
                    redirect: /dav/dir/
                    head
                    tail
                    """);
        }
    }
}
