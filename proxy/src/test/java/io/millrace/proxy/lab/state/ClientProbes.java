package io.millrace.proxy.lab.state;

import static io.millrace.proxy.lab.state.Probe.ONE_ENDPOINT;
import static io.millrace.proxy.lab.state.Probe.PROXY;
import static io.millrace.proxy.lab.state.Probe.RESPOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.state.Probe.Observer;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** What a node remembers from one request of a client to the next. */
final class ClientProbes {
    private static final String BOTH = "endpoints: [ '$A:8000', '$B:8000' ]";

    private ClientProbes() {}

    static List<Probe> all() {
        return List.of(
                new Probe("Plug-in instances", "plugin", ClientProbes::plugin)
                        .listener(RESPOND + ", filters: [ { name: instance, settings: { owner: $ID } } ]")
                        .removed(),
                new Probe("Hidden files", "hidden", ClientProbes::hiddenFile)
                        .entry(
                                "listeners",
                                "bind: '$FRONT:80', protocol: http, static: { root: . }, access-log: { to: $ID.txt }")
                        .edited("to: ", "to: other-"),
                new Probe("Session tables", "session", ClientProbes::session)
                        .pool(BOTH + ", affinity: { table: { on: source } }")
                        .removed()
                        .edited(":8000", ":8001")
                        .edited("on: source", "on: { header: X-User }")
                        .withdrawnBy(sample -> moveSession(sample, "$B", "A")),
                new Probe("Generated cookie secrets", "cookie", ClientProbes::cookie)
                        .pool(BOTH + ", affinity: { cookie: LB }")
                        .removed(),
                new Probe("TLS ticket keys", "ticket", ClientProbes::ticket).listener(ConnectionProbes.HTTPS),
                new Probe("Cached responses", "cache", ClientProbes::cachedResponse)
                        .listener(PROXY + ", cache: on, request-headers: { set: { X-Layout: old } }")
                        .pool(ONE_ENDPOINT)
                        .removed()
                        .edited("old", "new")
                        .withdrawnBy(ClientProbes::purge)
                        .clearedBy(ClientProbes::purge),
                new Probe(
                                "Rate limit counts",
                                "rate",
                                sample -> node -> sample.get(node, "/").status() == 429)
                        .listener(RESPOND + ", rate-limit: { by: source, rate: 1/h, burst: 1 }")
                        .removed()
                        .edited("1/h", "5/s"));
    }

    private static Observer hiddenFile(Sample sample) {
        assertThat(sample.lab.directory.resolve(sample.id + ".txt")).exists();
        return node -> sample.get(node, "/" + sample.id + ".txt").status() == 404;
    }

    private static Observer plugin(Sample sample) throws IOException {
        String instance = sample.get(sample.node(), "/").text();
        assertThat(instance).startsWith(sample.id);
        return node -> sample.isServedBy(instance, node);
    }

    /** The look-up comes first, because a request would create a session. */
    private static Observer session(Sample sample) {
        moveSession(sample, "$A", "B");
        return node ->
                sample.read(node, "/sessions/$ID?client=127.0.0.1", "/endpoint").equals(sample.expand("$B:8000"))
                        && sample.isServedBy("B", node)
                        && sample.isServedBy("B", node);
    }

    private static void moveSession(Sample sample, String from, String to) {
        sample.post("/pools/$ID/endpoints/" + from + ":8000", "{'state':'maintenance'}");
        sample.node().await("the session moves", node -> sample.isServedBy(to, node));
        sample.post("/pools/$ID/endpoints/" + from + ":8000/restore", "{}");
    }

    private static Observer cookie(Sample sample) throws IOException {
        WireResponse first = sample.get(sample.node(), "/");
        String cookie = "Cookie: " + first.fields().one("set-cookie").split(";", -1)[0];
        return node -> {
            WireResponse next = sample.get(node, "/", cookie);
            return next.text().equals(first.text()) && !next.fields().has("set-cookie");
        };
    }

    private static Observer ticket(Sample sample) throws Exception {
        String script = "openssl s_client -tls1_2 -connect $1:80 $2 \"$3\"";
        Path session = sample.lab.directory.resolve(sample.id);
        Shell.HOST.run(script, sample.front(sample.node()).getHostString(), "-sess_out", session);
        return node -> Shell.HOST
                .run(script, sample.front(node).getHostString(), "-sess_in", session)
                .contains("Reused,");
    }

    private static Observer cachedResponse(Sample sample) {
        sample.await("a cache hit", node -> sample.get(node, "/").fields().has("age"));
        sample.status = 500;
        return node -> sample.get(node, "/").status() == 200;
    }

    private static void purge(Sample sample) {
        sample.post("/cache/purge", "{'prefix':'http://$ID.test/'}");
    }
}
