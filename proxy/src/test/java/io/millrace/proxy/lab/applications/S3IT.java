package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** SeaweedFS, which checks signatures, with the AWS command line and rclone. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class S3IT {

    private static final String SERVER = """
            echo '{ "identities": [ { "name": "lab", "actions": [ "Admin", "Read", "Write", "List" ],
                "credentials": [ { "accessKey": "lab", "secretKey": "sesame" } ] } ] }' >s3.json
            mkdir data
            "$1" server -dir data -ip 127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB 100 -volume.max 30 \
                -filer.localSocket filer.sock -s3 -s3.config s3.json -s3.localSocket s3.sock &
            await fetch 127.0.0.1:8333/healthz
            await fetch 127.0.0.1:9333/dir/assign
            """;

    private static final String CLIENT = """
            export AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=lab AWS_SECRET_ACCESS_KEY=sesame
            export AWS_DEFAULT_REGION=us-east-1 AWS_MAX_ATTEMPTS=1 AWS_PAGER=
            export RCLONE_S3_PROVIDER=SeaweedFS RCLONE_S3_ENDPOINT=$URL RCLONE_S3_ACCESS_KEY_ID=lab
            export RCLONE_S3_SECRET_ACCESS_KEY=sesame RCLONE_RETRIES=1 RCLONE_LOW_LEVEL_RETRIES=1
            program=$1
            aws() { "$program" --endpoint-url $URL --ca-bundle ca.pem --output text "$@"; }
            touch .rclone.conf
            mkdir tree
            touch tree/0-empty
            seq 5000 | tee tree/text.txt 'tree/a b+c%2F;ü?.txt' >tree/..dots
            large_file large
            rclone mkdir :s3:lab
            in_flight aws s3 cp --only-show-errors large s3://lab/large
            rclone cat :s3:lab/large | cmp - large

            # On one connection, so that an upload follows the empty file.
            printf '[default]\\ns3 =\\n  max_concurrent_requests = 1\\n' >serial
            AWS_CONFIG_FILE=serial aws s3 sync --only-show-errors tree s3://lab/aws --metadata user_id=7
            AWS_CONFIG_FILE=serial aws s3 cp --debug tree/0-empty s3://lab/empty 2>trace >&2
            aws s3api head-object --bucket lab --key aws/text.txt --query '[ContentLength, Metadata.*][]'
            rclone check --download tree :s3:lab/aws
            rclone copy tree :s3:lab/new
            rclone move :s3:lab/new :s3:lab/moved
            rclone copy :s3:lab/moved copy
            diff -r tree copy
            aws s3 cp --only-show-errors s3://lab/large ranges
            cmp large ranges

            # Of rclone's upload, because SeaweedFS would return the other's "Content-Encoding: aws-chunked".
            link=$(aws s3 presign s3://lab/moved/text.txt)
            tag=$(fetch -o text -w '%header{etag}' "$link")
            cmp text tree/text.txt
            echo "same tag: $(status -H "If-Match: $tag" "$link")"
            echo "wrong signature: $(status "${link/text.txt/0-empty}")"
            echo "unsigned: $(status $URL/lab/aws/text.txt)"
            rclone delete :s3:lab/moved
            echo "deleted: $(status "$link")"
            """;

    @EachSetup
    void signedTransfersArriveUnchanged(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("S3", setup, directory)) {
            application.start(SERVER, Programs.weed());
            assertThat(application.run(CLIENT, Programs.aws())).isEqualTo("""
                    23893\t7
                    same tag: 200
                    wrong signature: 403
                    unsigned: 403
                    deleted: 404
                    """);
            // Some versions of the SDK hang without a 100 for an empty file. SeaweedFS itself sends none.
            if (!setup.equals(EachSetup.DIRECT)) {
                assertThat(directory.resolve("trace")).content().contains("100 Continue response seen");
            }
        }
    }
}
