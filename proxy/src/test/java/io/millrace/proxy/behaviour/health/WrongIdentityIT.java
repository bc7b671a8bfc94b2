package io.millrace.proxy.behaviour.health;

import static io.millrace.healthcheck.Health.DOWN;
import static io.millrace.healthcheck.Health.UP;
import static io.millrace.proxy.behaviour.health.CheckedSite.responders;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An endpoint whose check has found another service is no last resort. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY"})
class WrongIdentityIT {
    private static final String IDENTITY = "identity: { field: X-Service, value: shop }, ";
    private static final String CHECK = "health-check: { type: http, " + IDENTITY + Watched.AT_ONCE + " }";

    @AutoClose
    private final CheckedServer a = new CheckedServer("a");

    @AutoClose
    private final CheckedServer b = new CheckedServer("b");

    WrongIdentityIT() throws IOException {
        a.respondToChecks(200, "shop");
        b.respondToChecks(200, "shop");
    }

    private static String site(String poolLine, CheckedServer... servers) {
        return CheckedSite.text(
                "http",
                List.of(CHECK, "timeouts: { connect: 300ms, connect-budget: 300ms }", poolLine),
                List.of(List.of(servers)));
    }

    private static void awaitMode(Watched watched, Mode mode) {
        Await.until("the mode is " + mode, () -> watched.pool().selection().mode() == mode);
    }

    private static void awaitResult(Watched watched, String result) {
        watched.awaitMember(
                0, member -> String.valueOf(member.check().lastResult()).contains(result));
    }

    @ParameterizedTest
    @CsvSource({
        "200, '', ''",
        "200, blog, ''",
        "404, blog, ''",
        "200, blog, 'failover: { panic-threshold: 50% }'",
        "200, blog, 'affinity: { table: { on: source } }'"
    })
    void anotherServiceGetsNoRequestUntilTheRightOneReturns(int status, String service, String poolLine)
            throws Exception {
        try (Watched watched = Watched.start(site(poolLine, a))) {
            assertThat(responders(watched.node(), "http")).containsExactly("a");

            a.respondToChecks(status, service);
            awaitMode(watched, Mode.NONE);
            assertThat(watched.answers(1)).containsOnlyKeys("503");

            a.respondToChecks(200, "shop");
            watched.awaitHealth(UP);
            assertThat(responders(watched.node(), "http")).containsExactly("a");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "failover: { panic-threshold: 50% }", "affinity: { table: { on: source } }"})
    void thePoolFailsOpenToTheOtherEndpointsOnly(String poolLine) throws Exception {
        b.respondToChecks(503, "");
        try (Watched watched = Watched.start(site(poolLine, a, b))) {
            watched.awaitHealth(UP, DOWN);
            assertThat(responders(watched.node(), "http")).containsExactly("a");

            a.respondToChecks(200, "blog");
            watched.awaitHealth(DOWN, DOWN);
            assertThat(responders(watched.node(), "http")).containsExactly("b");
        }
    }

    @Test
    void onlyTheRightIdentityEndsTheExclusion() throws Exception {
        a.respondToChecks(200, "blog");
        try (Watched watched = Watched.start(site("", a))) {
            watched.awaitHealth(DOWN);

            a.respondToChecks(502, "");
            awaitResult(watched, "status 502");
            assertThat(watched.answers(1)).containsOnlyKeys("503");

            a.respondToChecks(500, "shop");
            awaitMode(watched, Mode.PANIC);
            assertThat(responders(watched.node(), "http")).containsExactly("a");
        }
    }

    @Test
    void theExclusionSurvivesReloadsThatKeepTheIdentity() throws Exception {
        a.respondToChecks(200, "blog");
        try (Watched watched = Watched.start(site("", a))) {
            watched.awaitHealth(DOWN);
            a.respondToChecks(502, "");

            String moved = site("", a).replace("zone-0", "moved");
            for (String next : List.of(moved, moved.replace("type: http,", "type: http, path: /other,"))) {
                watched.node().reload(next);
                assertThat(watched.answers(1)).containsOnlyKeys("503");
            }

            watched.node().reload(moved.replace(IDENTITY, ""));
            assertThat(responders(watched.node(), "http")).containsExactly("a");
        }
    }

    @Test
    @Tag("lab")
    void theExclusionSurvivesAnUpgrade(@TempDir Path directory) throws Exception {
        a.respondToChecks(200, "blog");
        try (UpgradedNode node = new UpgradedNode(directory, "node: { name: test, workers: 1 }\n" + site("", a))) {
            Await.until(
                    "it is DOWN",
                    () -> node.node().health().pools().get(0).members().get(0).health() == DOWN);
            a.respondToChecks(502, "");

            node.upgrade();

            assertThat(node.get()).isNotEqualTo("a");
            assertThat(a.arrivals()).isZero();
        }
    }
}
