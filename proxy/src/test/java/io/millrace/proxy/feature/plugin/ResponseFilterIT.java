package io.millrace.proxy.feature.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ResponseFilterIT extends PluginFixture {
    private static final String LARGE = "0123456789".repeat(60_000);

    private static HttpFilter onResponse(boolean nonBlocking, OnResponse code) {
        return new TestFilter(nonBlocking, request -> FilterResult.proceed(), code);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pool: app",
                "pool: app, cache: on",
                "pool: app, buffering: on",
                "pool: app, response-rate: { rate: 200Mbit }",
                "static: files"
            })
    void theBodyFollowsTheEditedHead(String route) throws IOException {
        Path files = Files.createDirectory(directory.resolve("files"));
        start(route + ", filters: [ test, { name: test, settings: { fast: true } } ]", context -> {
            boolean fast = context.flag("fast", false);
            return onResponse(
                    fast, (request, response) -> response.headers().add("X-Seen", fast + " " + response.status()));
        });
        try (RawClient client = connect()) {
            for (String body : List.of("", "small", LARGE)) {
                backendResponse = Answers.ok(body, "Cache-Control: public, max-age=600\r\n");
                Files.writeString(files.resolve("f" + body.length()), body);
                client.send(request("/f" + body.length()).repeat(2));
                for (WireResponse response : List.of(client.response(), client.response())) {
                    assertThat(response.fields().all("X-Seen")).containsExactly("true 200", "false 200");
                    assertThat(response.text()).isEqualTo(body);
                }
            }
        }
    }

    @Test
    void aBlockedCallHoldsOnlyItsOwnResponse() throws IOException {
        CountDownLatch called = new CountDownLatch(1);
        CompletableFuture<String> release = new CompletableFuture<>();
        backendResponse = Answers.chunked("body").replace("\r\n0\r\n", "\r\n0\r\nX-Sum: 1\r\n");
        start(onResponse(false, (request, response) -> {
            called.countDown();
            response.headers().set("X-Late", release.get());
        }));
        try (Http2Client client = Http2Client.connect(millrace.address("web"))) {
            client.get(1, "/leaves");
            Await.passed(called);
            client.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL).get(3, "/");
            assertThat(client.get(5, "/open").answer(5).fields()).doesNotContainKey("x-late");
            release.complete("yes");
            Http2Client.Answer late = client.answer(3);
            assertThat(late.fields()).containsEntry("x-late", "yes");
            assertThat(late.body()).isEqualTo("body");
            assertThat(late.trailers()).containsEntry("x-sum", "1");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedLog("filter test failed")
    void aFailureReplacesTheWholeResponse(boolean nonBlocking) throws IOException {
        start(onResponse(nonBlocking, (request, response) -> response.headers().set("Content-Length", "1")));
        try (RawClient client = connect()) {
            for (String body : List.of("small", LARGE, "")) {
                backendResponse = Answers.ok(body, "X-Secret: 1\r\n");
                WireResponse response = client.exchange(request("/"));
                assertThat(response.text()).isEqualTo("500 a filter failed\n");
                assertThat(response.fields().all("X-Secret")).isEmpty();
            }
        }
        assertThat(failures("exception")).isEqualTo(3);
    }

    @Test
    @ExpectedLog("malformed status line")
    void itSeesTheErrorForABrokenBackendWithItsOwnAttributes() throws IOException {
        backendResponse = "nonsense\r\n\r\n";
        start(new TestFilter(
                false,
                request -> {
                    request.attributes().put("id", 7);
                    return FilterResult.proceed();
                },
                (request, response) ->
                        response.headers().set("X-Seen", response.status() + " " + request.attributes())));

        assertThat(get("/").fields().one("X-Seen")).isEqualTo("502 {id=7}");
    }

    @Test
    void itSeesTheErrorForAMissingRoute() throws IOException {
        start(onResponse(false, (request, response) -> response.headers().set("X-Seen", "" + response.status())));
        millrace.reload(config("match: { path: /a }, pool: app").replace("routes:", "filters: test, routes:"));

        assertThat(get("/").fields().one("X-Seen")).isEqualTo("404");
    }

    @Test
    @ExpectedLog("filter test failed")
    void aHeldResponseThatFailsOrIsLeftDoesNotCountForThePool() throws IOException {
        CountDownLatch called = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        start(onResponse(false, (request, response) -> {
            if (request.target().equals("/leaves")) {
                called.countDown();
                release.await();
            } else if (request.target().equals("/fails")) {
                throw new IOException();
            }
        }));
        try (Http2Client client = Http2Client.connect(millrace.address("web"))) {
            client.get(1, "/leaves");
            Await.passed(called);
            client.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL);
            assertThat(client.get(3, "/fails").answer(3).status()).isEqualTo("500");
            assertThat(client.get(5, "/").answer(5).status()).isEqualTo("200");
        }
        release.countDown();

        assertThat(outcomes("pool", "served")).isEqualTo(1);
        assertThat(outcomes("listener", "failed")).isEqualTo(1);
        assertThat(outcomes("pool", "failed")).isZero();
    }

    private double outcomes(String of, String outcome) {
        return millrace.metrics()
                .get("millrace." + of + ".outcomes")
                .tag("outcome", outcome)
                .functionCounter()
                .count();
    }

    @Test
    void theLargestEditsFitEveryHead() throws IOException {
        List<String> names = IntStream.range(0, 200).mapToObj(i -> "x-" + i).toList();
        String value = "v".repeat(158);
        start(
                "pool: app, cache: on, filters: test",
                context -> new TestFilter(
                        false,
                        request -> {
                            FilterResult own = FilterResult.respond(200, "own");
                            for (String name : names) {
                                request.headers().add(name, value);
                                own = own.withHeader(name, value);
                            }
                            return request.target().equals("/own") ? own : FilterResult.proceed();
                        },
                        (request, response) ->
                                names.forEach(name -> response.headers().add(name, value))));

        assertThat(get("/").fields().one("x-199")).isEqualTo(value);
        assertThat(get("/own").fields().one("x-199")).isEqualTo(value);
        assertThat(forwarded.get(0).fields().one("x-199")).isEqualTo(value);
    }
}
