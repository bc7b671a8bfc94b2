package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.millrace.healthcheck.http.OutgoingHttp;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class KubernetesWatchTest {
    private final List<String> calls = new ArrayList<>();

    @AutoClose
    private final ScriptedRegistry api = new ScriptedRegistry();

    @AutoClose
    private final KubernetesWatch watch = new KubernetesWatch(
            new RegistryClients(new OutgoingHttp()),
            new RegistryServer(api.url(), null, null),
            "/things",
            Duration.ofSeconds(20),
            Duration.ofSeconds(30),
            new Recorder());

    KubernetesWatchTest() throws IOException {}

    @Test
    void pagesFormOneList() throws Exception {
        page("5", "x+&y", "a");
        page("5", "", "b");

        watch.next();

        assertThat(calls).containsExactly("begin", "a", "b", "end");
        assertThat(api.targets).containsExactly("/things?limit=500", "/things?limit=500&continue=x%2B%26y");
    }

    @Test
    void anExpiredListStartsAgainWithoutPages() throws Exception {
        page("5", "x", "a");
        api.reply(410, "{}");
        page("9", "", "b");

        watch.next();

        assertThat(calls).containsExactly("begin", "a", "begin", "b", "end");
        assertThat(api.targets).endsWith("/things");
    }

    @Test
    void aListWithAFailedPageIsNotComplete() throws Exception {
        page("5", "x", "a");
        failWith(503, "{}");

        assertThat(calls).containsExactly("begin", "a");
        expectList();
    }

    @Test
    void afterABrokenConnectionOneCallDeliversAllMissedChangesWithoutAList() throws Exception {
        breakAtVersion7();
        page("20", "x", "unread");
        api.reply(200, event("ADDED", 8, "b") + event("DELETED", 9, "a"));
        api.reply(200, event("ADDED", 10, "c"));
        api.reply(200, "");

        watch.next();

        assertThat(calls).containsExactly("begin", "a", "end", "b", "-a", "c");
        assertThat(api.targets).anyMatch(target -> target.endsWith("timeoutSeconds=1&resourceVersion=7"));
        api.reply(200, "");
        watch.next();
        assertThat(api.targets).last().asString().endsWith("timeoutSeconds=30&resourceVersion=10");
    }

    @Test
    void changesThatTheServerHasForgottenNeedAList() throws Exception {
        breakAtVersion7();
        page("20", "", "unread");
        api.reply(200, "{'type':'ERROR','object':{'code':410}}");

        expectList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"6", "opaque"})
    void aServerThatMayHaveBeenRestoredNeedsAList(String version) throws Exception {
        breakAtVersion7();
        page(version, "", "unread");

        expectList();
    }

    @Test
    void anEventThatFailsTwiceNeedsAList() throws Exception {
        breakAtVersion7();
        page("20", "", "unread");
        failWith(200, "{'type':");

        expectList();
    }

    /** After an outage, a restored server may have passed the known version with other changes. */
    @ParameterizedTest
    @ValueSource(ints = {404, 503})
    void aRemovedKindOrAnOutageNeedsAList(int status) throws Exception {
        breakAtVersion7();
        failWith(status, "{}");

        expectList();
    }

    private void breakAtVersion7() throws Exception {
        page("5", "", "a");
        api.reply(200, event("BOOKMARK", 7, "") + "{'type':");
        watch.next();
        watch.next();
        assertThatIOException().isThrownBy(watch::next);
    }

    private void failWith(int status, String body) {
        api.reply(status, body);
        assertThatIOException().isThrownBy(watch::next);
    }

    private void expectList() throws Exception {
        calls.clear();
        page("30", "", "z");
        watch.next();
        assertThat(calls).containsExactly("begin", "z", "end");
    }

    private void page(String version, String next, String name) {
        api.reply(
                200,
                "{'metadata':{'resourceVersion':'%s','continue':'%s'},'items':[{'name':'%s'}]}"
                        .formatted(version, next, name));
    }

    private static String event(String type, int version, String name) {
        return "{'type':'%s','object':{'metadata':{'resourceVersion':'%d'},'name':'%s'}}"
                .formatted(type, version, name);
    }

    private final class Recorder implements KubernetesWatch.Sink {
        @Override
        public void beginList() {
            calls.add("begin");
        }

        @Override
        public void put(JsonNode object) {
            calls.add(object.get("name").asString());
        }

        @Override
        public void remove(JsonNode object) {
            calls.add("-" + object.get("name").asString());
        }

        @Override
        public void endList() {
            calls.add("end");
        }
    }
}
