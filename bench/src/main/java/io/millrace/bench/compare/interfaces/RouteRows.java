package io.millrace.bench.compare.interfaces;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Times each route of the node's OpenAPI document with curl. */
@NullMarked
final class RouteRows {
    private static final JsonMapper JSON = new JsonMapper();

    /** The routes of features that the sites do not use share this row. */
    private static final String REFUSED = "The slowest route that responds with 4xx";

    private final SitesNode node;
    private final Timings timings;

    private record Response(int status, double millis) {}

    RouteRows(SitesNode node, Timings timings) {
        this.node = node;
        this.timings = timings;
    }

    void measure() throws IOException, InterruptedException {
        JsonNode paths =
                JSON.readTree(curl(List.of(SitesNode.ADMIN + "/openapi.json"))).get("paths");
        for (Map.Entry<String, JsonNode> path : paths.properties()) {
            for (String method : path.getValue().propertyNames()) {
                measure(method.toUpperCase(Locale.ROOT), path.getKey());
            }
        }
    }

    private void measure(String method, String path) throws IOException, InterruptedException {
        String row = "`" + method + " " + path + "`";
        if (timings.wants(row)) {
            Response first = call(method, path);
            if (first.status() >= 400) {
                timings.put(REFUSED, first.millis());
            } else {
                timings.time(row, () -> call(method, path).millis());
            }
        }
    }

    private Response call(String method, String path) throws IOException {
        if (path.equals("/reload") || path.equals("/reload/preview")) {
            node.editOneLine();
        } else if (path.equals("/rollback")) {
            call("POST", "/reload");
        }
        // A tap's response begins at once, and lasts as long as it was asked to.
        String time = path.equals("/tap") ? "%{time_starttransfer}" : "%{time_total}";
        List<String> arguments = new ArrayList<>(List.of("-o", "/dev/null", "-w", "%{http_code} " + time));
        if (method.equals("POST")) {
            arguments.addAll(List.of("-H", "Content-Type: application/json", "-d", body(path)));
        }
        arguments.add(SitesNode.ADMIN
                + path.replace("{pool}", SitesNode.POOL)
                        .replace("{zone}", SitesNode.ZONE)
                        .replace("{endpoint}", SitesNode.ENDPOINT)
                        .replaceAll("\\{\\w+}", "none"));
        String[] words = curl(arguments).split(" ", -1);
        Response response = new Response(Integer.parseInt(words[0]), 1000 * Double.parseDouble(words[1]));
        if (response.status() >= 500) {
            throw new CannotCompare(method + " " + path + " responds with " + response.status());
        }
        return response;
    }

    private static String body(String path) {
        return JSON.writeValueAsString(
                switch (path) {
                    case "/pools/{pool}/endpoints/{endpoint}", "/pools/{pool}/zones/{zone}", "/zones/{zone}" ->
                        Map.of("state", "draining");
                    case "/log-level" -> Map.of("level", "reset");
                    case "/drills/preview" -> Map.of("plan", SitesNode.DRILL_PLAN);
                    case "/tap" -> Map.of("duration", "1s");
                    default -> Map.of();
                });
    }

    private static String curl(List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("curl", "-qsS", "--noproxy", "*"));
        command.addAll(arguments);
        return Commands.output(SitesNode.PATIENCE_SECONDS, command);
    }
}
