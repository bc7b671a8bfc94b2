package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;

/** How an endpoint or a pool is, in a few words. */
record Condition(Tone tone, String words) {

    static Condition ofEndpoint(JsonNode endpoint) {
        String state = endpoint.path("state").asText();
        String health = endpoint.path("health").asText();
        if (!state.equals("ready")) {
            return new Condition(Tone.HAND, state);
        }
        if (endpoint.path("weight").asInt() == 0) {
            return new Condition(Tone.HAND, "weight 0");
        }
        if (!endpoint.path("ejection").asText().equals("none")) {
            return new Condition(
                    Tone.BAD, "ejected: " + endpoint.path("ejectedBecause").asText("it fails its clients"));
        }
        if (endpoint.path("drilled").asBoolean() && !health.equals("down")) {
            return new Condition(Tone.HAND, "down by a drill");
        }
        String since = " for " + Words.lasting(endpoint.path("healthForMillis").asLong());
        return switch (health) {
            case "up" -> new Condition(Tone.PLAIN, "up");
            case "down" -> new Condition(Tone.BAD, "down" + since + probe(endpoint));
            case "unknown" -> new Condition(Tone.WARN, "not probed yet");
            default -> new Condition(Tone.WARN, health + since);
        };
    }

    private static String probe(JsonNode endpoint) {
        String result = endpoint.at("/probe/result").asText();
        return result.isEmpty() ? "" : ": " + result;
    }

    static Condition ofPool(JsonNode pool) {
        return switch (pool.path("mode").asText()) {
            case "none" -> new Condition(Tone.BAD, "nobody can serve");
            case "panic" -> new Condition(Tone.BAD, "panic: failing endpoints get traffic");
            case "reserve" -> new Condition(Tone.WARN, "only unchecked or degraded endpoints");
            default -> onBackups(pool);
        };
    }

    private static Condition onBackups(JsonNode pool) {
        double share = 0;
        for (JsonNode tier : pool.path("tiers")) {
            share += tier.path("tier").asInt() > 0 ? tier.path("share").asDouble() : 0;
        }
        if (share == 0) {
            return new Condition(Tone.PLAIN, "fine");
        }
        return new Condition(
                Tone.WARN,
                Words.percent(share) + " on backups" + (pool.path("mayFailBack").asBoolean() ? ", may fail back" : ""));
    }
}
