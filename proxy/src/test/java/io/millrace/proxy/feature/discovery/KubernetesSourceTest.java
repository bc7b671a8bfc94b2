package io.millrace.proxy.feature.discovery;

import static io.millrace.proxy.feature.discovery.ScriptedRegistry.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.name.NamePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KubernetesSourceTest {
    @AutoClose
    private final ScriptedRegistry api = new ScriptedRegistry();

    @TempDir
    private Path directory;

    KubernetesSourceTest() throws IOException {}

    private EndpointSource source(String port, NamePolicy.Families families) throws IOException {
        Path token = Files.writeString(directory.resolve("token"), "first\n");
        return new SourceConfig.OfKubernetes(new RegistryServer(api.url(), token, null), "prod", "shop", port, families)
                .open(Duration.ofSeconds(10), new RegistryClients(new OutgoingHttp()), null);
    }

    private EndpointSource source() throws IOException {
        return source("http", NamePolicy.Families.IPV4_FIRST);
    }

    private static String slice(String name, String type, int port, String endpoints) {
        return "{'metadata':{'name':'%s','resourceVersion':'7'},'addressType':'%s','ports':[{'name':'admin','port':1},{'name':'http','port':%d}],'endpoints':[%s]}"
                .formatted(name, type, port, endpoints);
    }

    private static String slice(String name, String address) {
        return slice(name, "IPv4", 80, "{'addresses':['" + address + "']}");
    }

    private void list(String version, String... slices) {
        api.reply(
                200,
                "{'kind':'EndpointSliceList','metadata':{'resourceVersion':'" + version + "'},'items':["
                        + String.join(",", slices) + "]}");
    }

    private static String event(String type, String object) {
        return "{'type':'" + type + "','object':" + object + "}\n";
    }

    @Test
    void mergesSlicesWithTheirOwnPortsZonesAndConditions() throws Exception {
        list(
                "1",
                slice("a", "IPv4", 80, """
{'addresses':['10.0.0.1','10.9.9.9'],'zone':'eu/1','conditions':{}},
{'addresses':['10.0.0.2'],'zone':null,'conditions':{'ready':false}},
{'addresses':['10.0.0.3'],'conditions':{'ready':true,'terminating':true}},
{'addresses':['10.0.0.4'],'conditions':{'serving':false,'terminating':true}}"""),
                slice("b", "IPv4", 8080, "{'addresses':['10.0.0.5'],'conditions':{'ready':null}}"),
                "{'metadata':{'name':'c'},'addressType':'IPv4','ports':null,'endpoints':null}");
        assertThat(texts(source().next()))
                .containsExactly(
                        "default 10.0.0.2:80 1 FAILING",
                        "default 10.0.0.3:80 1 TERMINATING",
                        "default 10.0.0.4:80 1 STOPPED",
                        "default 10.0.0.5:8080 1 READY",
                        "eux1 10.0.0.1:80 1 READY");
        assertThat(api.targets)
                .containsExactly(
                        "/apis/discovery.k8s.io/v1/namespaces/prod/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dshop&limit=500");
    }

    @Test
    void aDualStackPodCountsOnceUnlessBothFamiliesAreWanted() throws Exception {
        Map<NamePolicy.Families, List<String>> expected = Map.of(
                NamePolicy.Families.IPV4_FIRST, List.of("default 10.0.0.1:81 1 READY"),
                NamePolicy.Families.IPV6_FIRST, List.of("default [fd00:0:0:0:0:0:0:1]:81 1 READY"),
                NamePolicy.Families.BOTH,
                        List.of("default 10.0.0.1:81 1 READY", "default [fd00:0:0:0:0:0:0:1]:81 1 READY"));
        for (NamePolicy.Families families : NamePolicy.Families.values()) {
            list("1", slice("a", "10.0.0.1"), slice("b", "IPv6", 80, "{'addresses':['fd00::1']}"));
            assertThat(texts(source("81", families).next())).isEqualTo(expected.get(families));
        }
    }

    @Test
    void aWrongOrAmbiguousPortNamesThoseThatExist() {
        list("1", slice("a", "10.0.0.1"));
        assertThatThrownBy(() -> source("web", NamePolicy.Families.BOTH).next())
                .hasMessage("no port web (expected: one of admin, http as port)");
        list("1", slice("a", "10.0.0.1"));
        assertThatThrownBy(() -> source(null, NamePolicy.Families.BOTH).next())
                .hasMessageStartingWith("no single port");
    }

    @Test
    void aWatchGoesOnFromItsBookmarkWithTheRotatedToken() throws Exception {
        EndpointSource source = source();
        list("5", slice("a", "10.0.0.1"));
        api.reply(
                200,
                event("ADDED", slice("b", "10.0.0.2"))
                        + event("DELETED", slice("a", "10.0.0.1"))
                        + event("BOOKMARK", "{'metadata':{'resourceVersion':'99'}}"));
        api.reply(200, event("MODIFIED", slice("b", "10.0.0.3")));
        source.next();
        assertThat(source.next()).hasSize(2);
        List<Instance> last = source.next();
        assertThat(texts(last)).containsExactly("default 10.0.0.2:80 1 READY");
        Files.writeString(directory.resolve("token"), "second");
        assertThat(source.next()).as("the bookmark").isSameAs(last);
        assertThat(source.next()).as("the end of the watch").isSameAs(last);
        assertThat(texts(source.next())).containsExactly("default 10.0.0.3:80 1 READY");
        source.close();
        assertThat(api.targets.get(1))
                .endsWith("&watch=true&allowWatchBookmarks=true&timeoutSeconds=10&resourceVersion=5");
        assertThat(api.targets.get(2)).endsWith("&resourceVersion=99");
        assertThat(api.tokens).containsExactly("Bearer first", "Bearer first", "Bearer second");
    }

    @Test
    void goneAsAnEventOrAStatusListsAgainAndSoFindsMissedDeletions() throws Exception {
        EndpointSource source = source();
        list("5", slice("a", "10.0.0.1"));
        api.reply(200, event("ERROR", "{'kind':'Status','code':410,'message':'too old'}"));
        list("8", slice("b", "10.0.0.2"));
        api.reply(410, "{}");
        list("9");
        source.next();
        assertThat(texts(source.next())).containsExactly("default 10.0.0.2:80 1 READY");
        assertThat(source.next()).isEmpty();
    }

    @Test
    void aCutEventIsAnErrorAndIsFollowedByAList() throws Exception {
        EndpointSource source = source();
        list("5", slice("a", "10.0.0.1"));
        api.reply(200, "{'type':'DELETED','object':{'metadata':{'name':'a'}");
        list("6", slice("a", "10.0.0.1"));
        source.next();
        assertThatThrownBy(source::next).hasMessage("the response is not the expected JSON");
        assertThat(source.next()).hasSize(1);
    }

    @Test
    void noCutOrForeignResponsePassesForAList() throws Exception {
        String whole = "{'metadata':{'resourceVersion':'1'},'items':[" + slice("a", "10.0.0.1") + "]}";
        Random random = new Random(38);
        List<String> bodies = new ArrayList<>(
                List.of("", "{}", "[]", "<html>", "{'metadata':{'resourceVersion':'1'}}", "{'items':[]}"));
        random.ints(25, 0, whole.length()).forEach(cut -> bodies.add(whole.substring(0, cut)));
        EndpointSource source = source();
        for (String body : bodies) {
            api.reply(200, body);
            assertThatThrownBy(source::next).as(body).isInstanceOf(IOException.class);
        }
    }

    @Test
    void messagesNeverShowTheToken() throws Exception {
        EndpointSource source = source();
        api.reply(403, "{'kind':'Status','message':'first may not list'}");
        assertThatThrownBy(source::next).hasMessage("status 403: (token) may not list");
        Files.writeString(directory.resolve("token"), "two\nsecrets");
        assertThatThrownBy(source::next).hasMessageContaining("no token").hasMessageNotContaining("secrets");
    }

    @Test
    void aSilentResponseEndsAtItsDeadline() throws Exception {
        api.fallSilent("{'type':");
        try (JsonResponse response = new RegistryClients(new OutgoingHttp())
                .get(new RegistryServer(api.url(), null, null), "/", "A:", Duration.ofSeconds(2))) {
            assertThatThrownBy(response::next).hasMessage("timed out");
        }
    }

    @Test
    void aHugeObjectIsRefused() {
        list("1", "{'x':'" + "a".repeat(11 << 20) + "'}");
        assertThatThrownBy(() -> source().next()).hasMessageContaining("larger than 10 MiB");
    }
}
