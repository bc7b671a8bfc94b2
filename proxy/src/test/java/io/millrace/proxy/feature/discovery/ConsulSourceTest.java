package io.millrace.proxy.feature.discovery;

import static io.millrace.proxy.feature.discovery.ScriptedRegistry.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
@ExpectedLog("have no usable address")
class ConsulSourceTest {
    @AutoClose
    private final ScriptedRegistry agent = new ScriptedRegistry();

    ConsulSourceTest() throws IOException {}

    private EndpointSource source(Path token) {
        return new SourceConfig.OfConsul(
                        new RegistryServer(agent.url(), token, null), "pay", "v 2&", "east", "zone", null)
                .open(Duration.ofSeconds(10), new RegistryClients(new OutgoingHttp()), null);
    }

    @Test
    void readsAddressesWeightsZonesAndChecks(@TempDir Path directory) throws Exception {
        agent.reply(200, """
[{'Node':{'Address':'10.0.0.1','Meta':{'zone':'n'}},'Service':{'Address':'','Port':80,'Meta':null,'Weights':{'Passing':5,'Warning':2}}},
{'Node':{'Meta':{'zone':'n'}},'Service':{'Address':'fd00::2','Port':80,'Meta':{'zone':'s'},'Weights':{'Passing':5,'Warning':2}},'Checks':[{'Status':'warning'}]},
{'Service':{'Address':'pay.example.com','Port':80,'Locality':{'Zone':'l'}},'Checks':[{'Status':'passing'},{'Status':'critical'}]},
{'Service':{'Address':'10.0.0.4','Port':80},'Checks':[{'CheckID':'_service_maintenance:x','Status':'critical'}]},
{'Service':{'Address':'10.0.0.5','Port':0}}]""");
        assertThat(texts(source(Files.writeString(directory.resolve("token"), "secret\n"))
                        .next()))
                .containsExactly(
                        "default 10.0.0.4:80 1 DRAINING",
                        "l pay.example.com:80 1 FAILING",
                        "n 10.0.0.1:80 5 READY",
                        "s [fd00:0:0:0:0:0:0:2]:80 2 READY");
        assertThat(agent.targets).containsExactly("/v1/health/service/pay?wait=10000ms&tag=v%202%26&dc=east");
        assertThat(agent.tokens).containsExactly("secret");
    }

    @Test
    void anIndexThatGoesBackwardsOrAFailureStartsOverAndZeroStillBlocks() throws Exception {
        EndpointSource source = source(null);
        for (String index : List.of("50", "7", "7", "failure", "0", "junk", "9")) {
            agent.reply(index.equals("failure") ? 500 : 200, "[]", "X-Consul-Index", index);
            if (index.equals("failure")) {
                assertThatThrownBy(source::next).hasMessageStartingWith("status 500");
            } else {
                assertThat(source.next()).isEmpty();
                assertThat(source.restarted()).isEqualTo(agent.targets.size() == 2);
            }
        }
        assertThat(agent.targets)
                .map(target -> target.replaceAll(".*ms(?:&index=([0-9]+))?&tag.*", "$1"))
                .containsExactly("", "50", "", "7", "", "1", "1");
    }

    @Test
    void aListThatAclsHaveEmptiedIsAnError() {
        agent.reply(200, "[]", "X-Consul-Results-Filtered-By-ACLs", "true");
        assertThatThrownBy(source(null)::next).hasMessageContaining("service:read");
    }

    @Test
    void aSetAboveTheLimitIsRefusedWhileItIsRead() {
        agent.fallSilent(
                "[" + "{'Service':{'Address':'10.0.0.1','Port':80}},".repeat(EndpointSource.MAX_ENDPOINTS + 2));
        assertThatThrownBy(source(null)::next).hasMessage(EndpointSource.TOO_MANY);
    }
}
