package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.report.PreviewReport.RouteShift;
import io.millrace.proxy.control.report.PreviewReport.ShiftKind;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.RequestSample.SampledRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RouteForecastTest {
    private static final String API = "{ match: { path: /api }, pool: a }";
    private static final String REST = "{ pool: b }";
    private static final String CANARY =
            "{ name: canary, match: { path: /api, headers: { x-key: hunter2 } }, pool: b }";

    private final List<SampledRequest> requests = new ArrayList<>(List.of(
            request("GET", "/api/x", false, 10), request("POST", "/api/x", false, 20), request("GET", "/", false, 70)));

    private static SampledRequest request(String method, String path, boolean cut, double weight) {
        return new SampledRequest(new HttpCounters(), method, "a.example", path, cut, weight);
    }

    private static Config config(String listener, String... routes) {
        ConfigReader.Result result = ConfigReader.read("lb.yaml", """
                listeners: [ { %s, protocol: http, routes: %s } ]
                pools: [ { name: a, endpoints: [ 10.0.0.1:80 ] }, { name: b, endpoints: [ 10.0.0.2:80 ] } ]
                """.formatted(listener, List.of(routes)));
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }

    private static Config web(String... routes) {
        return config("name: web, bind: 127.0.0.1:80", routes);
    }

    private List<RouteShift> shifts(Config before, Config after) {
        return RouteForecast.of(Map.of("web", requests), before, after);
    }

    @Test
    void weighsWhatMovesAndWhatIsLost() {
        assertThat(shifts(web(API, REST), web(API, "{ match: { path: /api, method: POST }, pool: b }")))
                .containsExactly(
                        new RouteShift("web", ShiftKind.LOST, "pool: b", "no route", 70),
                        new RouteShift("web", ShiftKind.MOVED, "pool: a", "pool: b", 20));
    }

    @Test
    void aConditionOnAHeaderCannotBeJudgedUnlessItStaysTheSame() {
        assertThat(shifts(web(API, REST), web(CANARY, API, REST)))
                .containsExactly(new RouteShift(
                        "web", ShiftKind.UNKNOWN, "pool: a", "pool: a, unless it matches route canary", 30));
        assertThat(shifts(web(CANARY, API, REST), web(CANARY, API, REST))).isEmpty();
        assertThat(shifts(web(CANARY, API, REST), web(CANARY.replace("hunter2", "other"), API, REST)))
                .extracting(RouteShift::kind)
                .containsExactly(ShiftKind.UNKNOWN);
    }

    @Test
    void aCutPathCannotBeJudgedAgainstARegularExpression() {
        requests.add(request("GET", "/long%2", true, 100));

        assertThat(shifts(web(REST), web("{ name: php, match: { path-regex: php$ }, pool: a }", REST)))
                .containsExactly(new RouteShift(
                        "web", ShiftKind.UNKNOWN, "pool: b", "pool: b, unless it matches route php", 50));
    }

    @Test
    void clientsFollowTheAddressAndNotTheNameOfAListener() {
        assertThat(shifts(web(REST), config("name: www, bind: 0.0.0.0:80", REST)))
                .isEmpty();
        assertThat(shifts(web(REST), config("name: web, bind: 127.0.0.1:81", REST)))
                .containsExactly(new RouteShift("web", ShiftKind.LOST, "pool: b", "no listener", 100));
    }
}
