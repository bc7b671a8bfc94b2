package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The traffic manager's reports as lines for a terminal. */
@NullMarked
final class GtmTables {

    private static final int MAX_IN_CELL = 3;

    private GtmTables() {}

    /** The line in {@code ctl status}. */
    static Line summary(JsonNode gtm) {
        return Line.plain("traffic manager on " + Words.list(gtm.path("addresses")) + "  services "
                + gtm.path("services").asInt() + "  policies on backup "
                + gtm.path("policiesOnBackup").asInt()
                + " of " + gtm.path("policies").asInt() + "  queries "
                + gtm.path("queries").asLong()
                + "  rate-limited " + gtm.path("rateLimited").asLong());
    }

    /** Problems and overrides; none for a node without a traffic manager. */
    static List<Line> findings(JsonNode gtm) {
        List<Line> lines = new ArrayList<>();
        for (JsonNode problem : gtm.path("problems")) {
            lines.add(new Line(
                    problem.path("critical").asBoolean() ? Tone.BAD : Tone.WARN,
                    problem.path("summary").asText() + ": "
                            + problem.path("detail").asText()));
        }
        for (JsonNode override : gtm.path("overrides")) {
            lines.add(new Line(Tone.HAND, override.path("target").asText() + ": " + describe(override)));
        }
        return lines;
    }

    static List<Line> services(JsonNode page, int offset) {
        return withPaging(
                policyTable(page.path("services")), page.path("services").size(), page, offset);
    }

    static List<Line> service(JsonNode service) {
        return policyTable(List.of(service));
    }

    private static List<Line> policyTable(Iterable<JsonNode> services) {
        TextTable table = new TextTable("SERVICE", "POLICY", "FROM", "ACTIVE", "ANSWERS", "STATE");
        for (JsonNode service : services) {
            String name = service.path("name").asText();
            for (JsonNode policy : service.path("policies")) {
                String active = policy.path("active").asText();
                int sources = policy.path("sourceCount").asInt();
                table.add(
                        tone(policy),
                        name,
                        policy.path("name").asText(),
                        sources == 0 ? "anyone" : first(policy.path("from"), sources),
                        active + ": " + poolList(policy, active),
                        first(policy.path("answers"), policy.path("answerCount").asInt()),
                        state(policy));
            }
            int omitted = service.path("policyCount").asInt()
                    - service.path("policies").size();
            if (omitted > 0) {
                table.add(Tone.PLAIN, name, "and " + omitted + " more", "", "", "", "");
            }
        }
        return table.lines();
    }

    private static String poolList(JsonNode policy, String role) {
        JsonNode pools = policy.path(role + "Pools");
        JsonNode weights = policy.path(role + "Weights");
        List<String> weighted = new ArrayList<>();
        for (int i = 0; i < weights.size(); i++) {
            weighted.add(pools.path(i).asText() + " (weight " + weights.path(i).asInt() + ")");
        }
        return weighted.isEmpty() ? Words.list(pools) : String.join(", ", weighted);
    }

    private static Tone tone(JsonNode policy) {
        if (!policy.path("available").asBoolean()) {
            return Tone.BAD;
        }
        if (policy.has("override")) {
            return Tone.HAND;
        }
        return policy.path("state").asText().equals("normal") ? Tone.PLAIN : Tone.WARN;
    }

    private static String state(JsonNode policy) {
        String state = policy.path("state").asText();
        if (policy.has("override")) {
            return describe(policy.path("override"));
        }
        String left = policy.has("failbackInMillis")
                ? " (" + Words.lasting(policy.path("failbackInMillis").asLong()) + " left)"
                : "";
        return state.equals("normal")
                ? state
                : state + ": " + policy.path("cause").asText() + left;
    }

    static List<Line> pools(JsonNode page, int offset) {
        return withPaging(addressTable(page.path("pools")), page.path("pools").size(), page, offset);
    }

    static List<Line> pool(JsonNode pool) {
        return addressTable(List.of(pool));
    }

    private static List<Line> addressTable(Iterable<JsonNode> pools) {
        TextTable table = new TextTable("POOL", "POOL STATE", "ADDRESS", "WEIGHT", "HEALTH", "STATE");
        for (JsonNode pool : pools) {
            String name = pool.path("name").asText();
            int count = pool.path("addressCount").asInt();
            String poolState = (pool.path("available").asBoolean() ? "available (" : "unavailable (")
                    + pool.path("availableAddresses").asInt() + " of " + count + ")";
            for (JsonNode address : pool.path("addresses")) {
                Condition condition = condition(address);
                table.add(
                        condition.tone(),
                        name,
                        poolState,
                        address.path("address").asText(),
                        address.path("weight").asInt(),
                        address.path("health").asText(),
                        condition.words());
            }
            if (count > pool.path("addresses").size()) {
                table.add(
                        Tone.PLAIN,
                        name,
                        poolState,
                        "and " + (count - pool.path("addresses").size()) + " more",
                        "",
                        "",
                        "");
            }
        }
        return table.lines();
    }

    private static Condition condition(JsonNode address) {
        if (address.has("override")) {
            return new Condition(Tone.HAND, describe(address.path("override")));
        }
        String state = address.path("state").asText();
        return switch (state) {
            case "available" -> new Condition(Tone.PLAIN, state);
            case "offline" -> new Condition(Tone.HAND, "offline: weight 0");
            default ->
                new Condition(
                        state.equals("down") ? Tone.BAD : Tone.WARN,
                        state + ": " + address.path("cause").asText());
        };
    }

    static List<Line> overrides(JsonNode list) {
        TextTable table = new TextTable("TARGET", "SINCE", "OVERRIDE");
        for (JsonNode override : list.path("overrides")) {
            table.add(
                    Tone.HAND,
                    override.path("target").asText(),
                    Words.instant(override.path("at")),
                    describe(override));
        }
        return table.lines();
    }

    private static String describe(JsonNode override) {
        String reason = override.path("reason").asText();
        return (override.has("service") ? "pinned to " : "forced ")
                + override.path("state").asText()
                + (override.has("until") ? ", until " + Words.instant(override.path("until")) : "")
                + ", by " + override.path("by").asText() + (reason.isEmpty() ? "" : ": " + reason)
                + Findings.where(override);
    }

    /** The records as {@code dig} shows them, then the reasons. */
    static List<Line> explanation(JsonNode explained) {
        String name = explained.path("name").asText();
        String type = explained.path("type").asText();
        List<Line> lines = new ArrayList<>();
        for (JsonNode answer : explained.path("answers")) {
            lines.add(Line.plain(
                    name + "  " + explained.path("ttlSeconds").asInt() + "  " + type + "  " + answer.asText()));
        }
        if (lines.isEmpty()) {
            lines.add(Line.plain(name + " has no " + type + " record (NODATA)"));
        }
        lines.add(Line.plain(""));
        explained.path("reasons").forEach(reason -> lines.add(Line.plain("- " + reason.asText())));
        if (explained.path("candidates").size() > explained.path("answers").size()) {
            lines.add(Line.plain("- answers are drawn from " + Words.list(explained.path("candidates"))));
        }
        lines.add(Line.plain("- the EDNS Client Subnet scope is /"
                + explained.path("scopeBits").asInt()));
        if (!explained.path("votes").isEmpty()) {
            lines.add(Line.plain(""));
            lines.addAll(votes(explained.path("votes")));
        }
        return lines;
    }

    private static List<Line> votes(JsonNode addresses) {
        TextTable table = new TextTable("POOL", "ADDRESS", "VERDICT", "VOTES");
        for (JsonNode address : addresses) {
            List<String> votes = new ArrayList<>();
            for (JsonNode vote : address.path("nodes")) {
                votes.add(
                        vote.path("node").asText() + ": " + vote.path("health").asText());
            }
            String verdict = address.path("verdict").asText();
            table.add(
                    verdict.equals("down") ? Tone.BAD : Tone.PLAIN,
                    address.path("pool").asText(),
                    address.path("address").asText(),
                    verdict,
                    String.join(", ", votes));
        }
        return table.lines();
    }

    private static String first(JsonNode texts, int total) {
        List<String> shown = new ArrayList<>();
        for (int i = 0; i < Math.min(MAX_IN_CELL, texts.size()); i++) {
            shown.add(texts.path(i).asText());
        }
        return String.join(", ", shown) + (total > shown.size() ? " and " + (total - shown.size()) + " more" : "");
    }

    private static List<Line> withPaging(List<Line> table, int shown, JsonNode page, int offset) {
        List<Line> lines = new ArrayList<>(table);
        int rest = page.path("total").asInt() - offset - shown;
        if (rest > 0) {
            lines.add(Line.plain("... and " + rest + " more (--offset " + (offset + shown) + " lists the next ones)"));
        }
        return lines;
    }
}
