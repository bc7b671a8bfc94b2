package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The Distribution registry, with skopeo. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class ImageRegistryIT {

    private static final String SERVER = """
            echo "{ version: 0.1, http: { addr: '127.0.0.1:5000' },
                storage: { filesystem: { rootdirectory: $PWD/data }, delete: { enabled: true } } }" >registry.yaml
            docker-registry serve registry.yaml &
            await fetch 127.0.0.1:5000
            """;

    private static final String CLIENT = """
            # As root, skopeo would keep its list of known blobs outside this directory.
            export _CONTAINERS_ROOTLESS_UID=65534 XDG_RUNTIME_DIR=$PWD
            copy() { skopeo copy -q --src-tls-verify=false --dest-tls-verify=false "$@"; }
            image=docker://localhost:$PORT/shop/web
            large_file large
            tar -c large | gzip -1 >layer.tar.gz
            # A cache would keep this layer.
            tar -czf small.tar.gz registry.yaml
            digest=$(sha256sum small.tar.gz | cut -c-64)
            in_flight copy tarball:layer.tar.gz:small.tar.gz $image:1
            copy $image:1 dir:first
            cmp first/$(sha256sum layer.tar.gz | cut -c-64) layer.tar.gz
            fetch -X DELETE 127.0.0.1:5000/v2/shop/web/blobs/sha256:$digest
            echo "deleted: $(status -I $URL/v2/shop/web/blobs/sha256:$digest)"
            copy dir:first $image:1
            copy $image:1 $image-mounted:2
            copy $image-mounted:2 dir:second
            diff -r first second
            fetch $URL/v2/_catalog | grep -o 'shop/[a-z-]*'
            """;

    @EachSetup
    void anImageCanBePushedAgainAfterItsBlobIsDeleted(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("Image registry", setup, directory)) {
            application.start(SERVER);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    deleted: 404
                    shop/web
                    shop/web-mounted
                    """);
        }
    }
}
