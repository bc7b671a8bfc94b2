package io.millrace.proxy.traffic.route;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.wire.Method;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The place of regular expressions and conditions in the order of routes. */
final class RoutePrecedenceTest {
    private final RouteTable<String> site = new RouteTable<>(List.of(
            route(null, "/", null, null, "root"),
            route(null, null, null, Method.PUT, "any put"),
            route(null, "/v1/long/prefix", null, null, "prefix"),
            route(null, null, "^/v[0-9]+/", null, "version"),
            route(null, null, "\\.png$", null, "image"),
            route(null, null, "^/v[0-9]+/", Method.POST, "version post"),
            route(null, "=/v1/exact", null, Method.GET, "exact"),
            route(null, "/files", null, null, "files"),
            route(null, "/files/", null, Method.POST, "first post"),
            route(null, "/files", null, Method.POST, "second post"),
            route(null, "/files/deep", null, Method.DELETE, "deep"),
            route("h", null, null, Method.GET, "host")));

    private static Route<String> route(String host, String path, String regex, Method method, String target) {
        return new Route<>(
                host,
                path,
                regex == null ? null : Pattern.compile(regex),
                method == null ? null : request -> request.head().method() == method,
                null,
                0,
                false,
                Set.of(),
                Set.of(),
                null,
                target);
    }

    @ParameterizedTest
    @CsvSource({
        "GET /v1/exact, a, exact",
        "PUT /v1/exact, a, version",
        "GET /v1/long/prefix/and/far/beyond/every/key, a, version",
        "GET /v1/a.png, a, version",
        "POST /v1/a.png, a, version post",
        "GET /x/../%761/a, a, version",
        "GET /files/a.png?b, a, image",
        "GET /files/a?b.png, a, files",
        "POST /files/deep/a, a, first post",
        "DELETE /files/deep/a, a, deep",
        "PUT /files, a, files",
        "PUT /other, a, any put",
        "GET /other, a, root",
        "GET /v1/exact, h, host",
        "POST /files, h, first post"
    })
    void choosesHostThenExactPathThenRegexThenPrefix(String request, String host, String target) {
        assertThat(site.match(new RouteRequest().set(RequestHeads.of(request, host))))
                .isEqualTo(target);
    }
}
