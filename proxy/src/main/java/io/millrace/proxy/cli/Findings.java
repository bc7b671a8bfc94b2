package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** What an operator has to know now, worst first: from the status of a node to lines. */
final class Findings {

    private final List<Line> found = new ArrayList<>();

    private Findings() {}

    static List<Line> of(JsonNode status) {
        Findings findings = new Findings();
        findings.ofNode(status);
        findings.ofCluster(status.path("cluster"));
        status.path("pools").forEach(findings::ofPool);
        status.path("overrides").forEach(findings::ofOverride);
        findings.found.addAll(DrillLines.findings(status.path("drill")));
        status.path("holds").forEach(findings::ofHold);
        findings.found.addAll(GtmTables.findings(status.path("gtm")));
        status.at("/capacity/findings").forEach(finding -> findings.add(Tone.WARN, finding.asText()));
        findings.found.addAll(LinkTables.findings(status.path("links")));
        findings.found.sort(Comparator.comparing(Line::tone));
        return findings.found;
    }

    private void ofNode(JsonNode status) {
        JsonNode readiness = status.at("/node/readiness");
        if (!readiness.path("ready").asBoolean()) {
            add(Tone.BAD, "this node is not ready: " + Words.list(readiness.path("reasons")));
        }
        status.at("/state/problems").forEach(problem -> add(Tone.BAD, problem.asText()));
        status.path("blockedChecks").forEach(problem -> add(Tone.BAD, problem.asText()));
        JsonNode reload = status.path("lastReload");
        if (!reload.path("outcome").asText("ok").equals("ok")) {
            add(Tone.BAD, "the last reload changed nothing: " + Words.list(reload.path("problems")));
        }
    }

    private void ofCluster(JsonNode cluster) {
        cluster.path("unreachable")
                .forEach(name -> add(Tone.WARN, "cluster node " + name.asText() + " is unreachable"));
        for (JsonNode peer : cluster.path("peers")) {
            if (!peer.path("via").isEmpty()) {
                String name = peer.path("name").asText();
                add(Tone.WARN, "cluster node " + name + " is relayed through " + Words.list(peer.path("via")));
            }
        }
    }

    private void ofPool(JsonNode pool) {
        String name = pool.path("name").asText();
        Condition condition = Condition.ofPool(pool);
        if (condition.tone() != Tone.PLAIN) {
            add(condition.tone(), "pool " + name + ": " + condition.words());
        }
        for (JsonNode zone : pool.path("zones")) {
            for (JsonNode endpoint : zone.path("endpoints")) {
                Condition each = Condition.ofEndpoint(endpoint);
                if (each.tone() == Tone.BAD || each.tone() == Tone.WARN) {
                    add(each.tone(), name + "/" + endpoint.path("name").asText() + ": " + each.words());
                }
            }
        }
    }

    private void ofOverride(JsonNode override) {
        String pool = override.path("pool").asText("all pools");
        String what = override.has("endpoint")
                ? pool + "/" + override.path("endpoint").asText()
                : "zone " + override.path("zone").asText() + " of " + pool;
        String wish = override.has("state")
                ? override.path("state").asText()
                : "weight " + override.path("weight").asInt();
        add(Tone.HAND, what + ": " + wish + whoAndWhy(override));
    }

    static String whoAndWhy(JsonNode override) {
        String until = override.has("until") ? ", until " + Words.instant(override.path("until")) : "";
        String reason = override.path("reason").asText();
        return until + ", by " + override.path("by").asText() + (reason.isEmpty() ? "" : ": " + reason)
                + where(override);
    }

    private void ofHold(JsonNode hold) {
        add(
                Tone.HAND,
                "pool " + hold.path("pool").asText() + ": tier "
                        + hold.path("tier").asInt() + " is held until a failback, since "
                        + Words.instant(hold.path("at")) + where(hold)
                        + (hold.path("unused").asBoolean() ? " (no client has used the backup yet)" : ""));
    }

    static String where(JsonNode decision) {
        return decision.path("scope").asText().equals("cluster")
                ? " (all nodes, from " + decision.path("node").asText() + ")"
                : "";
    }

    private void add(Tone tone, String text) {
        found.add(new Line(tone, text));
    }
}
