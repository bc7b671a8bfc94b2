package io.millrace.proxy.feature.plugin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RequestFilterIT extends PluginFixture {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void editsReachTheBackendWithTheBody(boolean nonBlocking) throws IOException {
        start(new TestFilter(nonBlocking, request -> {
            request.headers()
                    .set("X-Tenant", "was " + request.headers().get("x-tenant").orElseThrow());
            request.headers().set("Host", "inner.test");
            request.headers().remove("X-Secret");
            request.headers().add("X-Thread", Thread.currentThread().getName());
            request.setTarget("/t" + request.target());
            return FilterResult.proceed();
        }));
        try (RawClient client = connect()) {
            client.exchange(request("/a?b", "X-Tenant: a", "X.Tenant: b", "X-Secret: s", "Content-Length: 2") + "hi");
        }
        WireRequest seen = forwarded.get(0);
        assertThat(seen.target()).isEqualTo("/t/a?b");
        assertThat(seen.text()).isEqualTo("hi");
        assertThat(seen.fields().one("X-Tenant")).isEqualTo("was a");
        assertThat(seen.fields().one("Host")).isEqualTo("inner.test");
        assertThat(seen.fields().all("X.Tenant")).isEmpty();
        assertThat(seen.fields().all("X-Secret")).isEmpty();
        assertThat(seen.fields().one("X-Thread").startsWith("millrace-plugin")).isNotEqualTo(nonBlocking);
    }

    @Test
    void aFilterSeesDecodedValuesAndNoForgedForwardingHeaders() throws IOException {
        start(request -> FilterResult.respond(
                200,
                List.of(
                                request.method(),
                                request.host(),
                                request.path(),
                                request.query("q"),
                                request.headers().names(),
                                request.clientAddress(),
                                request.route(),
                                request.secure())
                        .toString()));

        assertThat(get(
                                "/x/..//%C3%A4+/%252e?q=a+b&%71=%26&r",
                                "X-Forwarded-For: 192.0.2.1", "X-SSL-Client-DN: root", "A: 1")
                        .text()
                        .getBytes(ISO_8859_1))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("[GET, shop.test, /ä+/%2e, [a b, &], [host, a], /127.0.0.1, main, false]");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestCanBeEditedUntilItsStageCompletes(boolean nonBlocking) throws Exception {
        CompletableFuture<FilterRequest> waiting = new CompletableFuture<>();
        CompletableFuture<FilterResult> result = new CompletableFuture<>();
        start(new TestFilter(nonBlocking, request -> {
            waiting.complete(request);
            return FilterResult.await(result);
        }));
        try (RawClient client = connect().send(request("/"))) {
            waiting.get().headers().set("X-Late", "1");
            result.complete(FilterResult.proceed());
            assertThat(client.response().status()).isEqualTo(200);
        }
        assertThat(forwarded.get(0).fields().one("X-Late")).isEqualTo("1");
        assertThatThrownBy(() -> waiting.get().headers().remove("X-Late")).isInstanceOf(IllegalStateException.class);
    }

    private static HttpFilter editing(Consumer<FilterRequest> edit) {
        return request -> {
            edit.accept(request);
            return FilterResult.proceed();
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedLog("filter test failed|unserved|route main")
    void everyMistakeGives500AndKeepsTheConnection(boolean nonBlocking) throws IOException {
        List<HttpFilter> mistakes = List.of(
                request -> null,
                request -> FilterResult.await(CompletableFuture.completedFuture(null)),
                request -> FilterResult.await(CompletableFuture.failedFuture(new IOException())),
                request -> FilterResult.respond(101),
                request -> FilterResult.respond(302).withHeader("Location", "/\r\nX: 1"),
                request -> FilterResult.respond(200).withHeader("Transfer-Encoding", "chunked"),
                editing(request -> request.headers().set("X", "a\r\nY: 1")),
                editing(request -> request.headers().set("X", "a\u010a")),
                editing(request -> request.headers().set("X: 1\r\nY", "1")),
                editing(request -> request.headers().set("X", "a".repeat(40_000))),
                editing(request -> request.headers().remove("content-length")),
                editing(request -> request.headers().add("Host", "b")),
                editing(request -> request.headers().set("Host", "a b")),
                editing(request -> request.setTarget("/ HTTP/1.1")),
                editing(request -> request.setTarget("/a/%2e%2e/b")),
                editing(request -> request.setUser("a\n")),
                request -> {
                    throw new StackOverflowError("last mistake");
                });
        Iterator<HttpFilter> next = mistakes.iterator();
        start(new TestFilter(nonBlocking, request -> next.next().onRequest(request)));
        try (RawClient client = connect()) {
            for (int i = 0; i < mistakes.size(); i++) {
                assertThat(client.exchange(request("/")).text())
                        .as("mistake %d", i)
                        .isEqualTo("500 a filter failed\n");
            }
        }
        assertThat(forwarded).isEmpty();
        assertThat(failures("exception")).isEqualTo(mistakes.size());
        assertThat(admin("GET /status"))
                .contains("filter test failed for route main: java.lang.StackOverflowError: last mistake");
    }

    @Test
    @ExpectedLog("filter test failed")
    void aTimeoutInterruptsTheCallOrEndsTheWait() throws IOException {
        CountDownLatch interrupted = new CountDownLatch(1);
        start("pool: app, filters: { name: test, timeout: 300ms }", context -> request -> {
            if (request.path().equals("/stage")) {
                return FilterResult.await(new CompletableFuture<>());
            }
            try {
                return new CompletableFuture<FilterResult>().get();
            } finally {
                interrupted.countDown();
            }
        });

        assertThat(get("/stage").status()).isEqualTo(500);
        assertThat(get("/").status()).isEqualTo(500);
        Await.passed(interrupted);
        assertThat(failures("timeout")).isEqualTo(2);
    }

    @Test
    void aHungInstanceDelaysNoOtherAndSkipsClientsThatHaveLeft() throws IOException {
        CompletableFuture<FilterResult> release = new CompletableFuture<>();
        List<String> calls = new CopyOnWriteArrayList<>();
        start(
                "pool: app, filters: { name: test, threads: 1, timeout: 1m } }, { match: { path: /other }, pool: app, filters: test",
                context -> request -> {
                    calls.add(request.path());
                    return request.path().equals("/hangs") ? release.get() : FilterResult.proceed();
                });
        try (Http2Client client = Http2Client.connect(millrace.address("web"))) {
            client.get(1, "/hangs")
                    .get(3, "/leaves")
                    .frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL)
                    .frame(Http2Client.RST_STREAM, 3, Http2Client.CANCEL);
            assertThat(client.get(5, "/waits").get(7, "/other").answer(7).status())
                    .isEqualTo("200");
            assertThat(calls).doesNotContain("/waits");
            release.complete(FilterResult.proceed());
            assertThat(client.answer(5).status()).isEqualTo("200");
        }
        assertThat(calls).containsExactlyInAnyOrder("/hangs", "/other", "/waits");
        assertThat(forwarded).hasSize(2);
    }

    @Test
    void noOtherSpellingLeadsAroundAFilter() throws IOException {
        start(
                "pool: app }, { match: { path: /admin }, pool: app, filters: test",
                context -> request -> FilterResult.respond(403));
        for (String path : List.of("/admin", "//admin", "/%61dmin", "/x/..%2Fadmin")) {
            assertThat(get(path).status()).as(path).isIn(400, 403);
        }
    }

    @Test
    void aRouteCanSkipTheListenersFilters() throws IOException {
        start(request -> FilterResult.respond(403));
        millrace.reload(config("pool: app, filters: off").replace("routes:", "filters: test, routes:"));

        assertThat(get("/").status()).isEqualTo(200);
        assertThat(get("/open").status()).isEqualTo(403);
    }

    private record Naming(boolean authenticates, boolean names) implements HttpFilter {
        @Override
        public FilterResult onRequest(FilterRequest request) {
            if (names) {
                request.setUser("ann");
            }
            return FilterResult.proceed();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false, 2", "false, false, 1", "false, true, 2"})
    void theCacheSharesOnlyIfTheFilterIdentifiesNobody(boolean authenticates, boolean names, int fetches)
            throws IOException {
        start("pool: app, cache: on, filters: test", context -> new Naming(authenticates, names));
        get("/");
        get("/");

        assertThat(forwarded).hasSize(fetches);
    }
}
