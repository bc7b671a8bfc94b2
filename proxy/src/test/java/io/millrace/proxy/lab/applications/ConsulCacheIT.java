package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A real Consul with ACLs behind the cache of the manual's common patterns. */
@Tag("cache")
@ExtendWith(OwnNetwork.class)
class ConsulCacheIT {

    @BeforeEach
    void skipWithoutConsul() {
        Programs.consul();
    }

    @Test
    void aClientWithoutATokenGetsNoSecret() throws Exception {
        try (ChildProcess consul = Shell.HOST.start("""
                        exec "$1" agent -dev -node lab -hcl 'disable_update_check = true' \
                            -hcl 'acl { enabled = true, default_policy = "deny", tokens { master = "root" } }'
                        """, Programs.consul());
                TestNode node = TestNode.start("""
                        listeners:
                          - { name: web, bind: "127.0.0.1:0", protocol: http, pool: consul, cache: { default-ttl: 1m, stale-if-error: 24h } }
                        pools: [ { name: consul, endpoints: [ 127.0.0.1:8500 ] } ]
                        """)) {
            new JsonApi("http://127.0.0.1:8500", "root").awaitOk("/v1/acl/token/self", consul);
            Shell client = Shell.HOST.through(
                    "env", "CONSUL_HTTP_ADDR=127.0.0.1:" + node.web().getPort());
            client.run("\"$1\" kv put -token root password sesame", Programs.consul());

            assertThat(client.run("\"$1\" kv get -token root password", Programs.consul()))
                    .contains("sesame");
            assertThat(client.attempt("\"$1\" kv get password", Programs.consul())
                            .output())
                    .contains("403")
                    .doesNotContain("sesame");
        }
    }
}
