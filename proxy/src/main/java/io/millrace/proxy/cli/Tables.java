package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.config.BitRate;
import java.util.ArrayList;
import java.util.List;

/** Answers of the admin API as tables. */
final class Tables {

    private Tables() {}

    /** An endpoint with the name of its pool. */
    record Member(String pool, JsonNode endpoint) {

        /** Those of a zone. */
        static List<Member> of(String pool, JsonNode zone) {
            List<Member> members = new ArrayList<>();
            zone.path("endpoints").forEach(endpoint -> members.add(new Member(pool, endpoint)));
            return members;
        }

        /** Those of some pools. */
        static List<Member> of(JsonNode pools) {
            List<Member> members = new ArrayList<>();
            pools.forEach(pool -> pool.path("zones")
                    .forEach(zone -> members.addAll(of(pool.path("name").asText(), zone))));
            return members;
        }
    }

    static List<Line> listeners(JsonNode listeners) {
        TextTable table =
                new TextTable("LISTENER", "PROTOCOL", "ADDRESS", "OPEN", "ACCEPTED", "REQUESTS", "FAILED", "P99");
        for (JsonNode listener : listeners) {
            table.add(
                    Tone.PLAIN,
                    listener.path("name").asText(),
                    listener.path("protocol").asText(),
                    Words.list(listener.path("addresses")),
                    listener.path("open").asLong(),
                    listener.path("accepted").asLong(),
                    listener.path("exchanges").asLong(),
                    listener.path("failures").asLong(),
                    Words.millis(listener.at("/latency/p99Millis")));
        }
        return table.lines();
    }

    static List<Line> bandwidthGroups(JsonNode groups) {
        TextTable table = new TextTable("BANDWIDTH GROUP", "RATE", "LISTENERS", "IN", "OUT", "THROTTLED", "DROPPED");
        for (JsonNode group : groups) {
            table.add(
                    Tone.PLAIN,
                    group.path("name").asText(),
                    BitRate.format(group.path("bitsPerSecond").asLong()),
                    Words.list(group.path("listeners")),
                    Words.bytes(group.path("bytesIn")),
                    Words.bytes(group.path("bytesOut")),
                    group.path("throttledIn").asLong()
                            + group.path("throttledOut").asLong(),
                    group.path("droppedDatagrams").asLong());
        }
        return table.lines();
    }

    static List<Line> pools(JsonNode pools) {
        TextTable table = new TextTable("POOL", "AVAILABLE", "TIERS", "P50", "P99", "UNSERVED", "STATE");
        for (JsonNode pool : pools) {
            Condition condition = Condition.ofPool(pool);
            table.add(
                    condition.tone(),
                    pool.path("name").asText(),
                    available(pool),
                    tiers(pool),
                    Words.millis(pool.at("/latency/p50Millis")),
                    Words.millis(pool.at("/latency/p99Millis")),
                    pool.path("unavailable").asLong(),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    /** How many endpoints of a pool take new traffic, of how many. */
    static String available(JsonNode pool) {
        int available = 0;
        int all = 0;
        for (JsonNode zone : pool.path("zones")) {
            available += zone.path("available").asInt();
            all += zone.path("endpoints").size();
        }
        return available + " of " + all;
    }

    /** The shares of a pool's tiers, the first one first. */
    static String tiers(JsonNode pool) {
        List<String> shares = new ArrayList<>();
        pool.path("tiers")
                .forEach(tier -> shares.add(Words.percent(tier.path("share").asDouble())));
        return String.join(" | ", shares);
    }

    static List<Line> endpoints(List<Member> members) {
        TextTable table = new TextTable(
                "POOL", "ENDPOINT", "ZONE", "WEIGHT", "SHARE", "ACTIVE", "SERVED", "FAILED", "P99", "STATE");
        for (Member member : members) {
            JsonNode endpoint = member.endpoint();
            Condition condition = Condition.ofEndpoint(endpoint);
            table.add(
                    condition.tone(),
                    member.pool(),
                    endpoint.path("name").asText(),
                    endpoint.path("zone").asText(),
                    endpoint.path("weight").asInt(),
                    Words.percent(endpoint.path("share").asDouble()),
                    endpoint.path("inFlight").asLong(),
                    endpoint.path("exchanges").asLong(),
                    failures(endpoint),
                    Words.millis(endpoint.at("/latency/p99Millis")),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    static long failures(JsonNode endpoint) {
        return endpoint.path("gatewayFailures").asLong()
                + endpoint.path("appFailures").asLong();
    }

    /** An event in one line, so that one can follow another. */
    static Line event(JsonNode event) {
        List<String> causes = new ArrayList<>();
        event.path("causes").forEach(cause -> causes.add(cause.path("words").asText()));
        String text = Words.instant(event.path("at")) + "  "
                + event.path("pool").asText() + "  "
                + event.path("event").asText() + "  " + event.path("subject").asText() + "  "
                + event.path("before").asText() + " -> " + event.path("after").asText()
                + (event.has("drill") ? "  [drill]" : "");
        return new Line(
                event.path("trouble").asBoolean() ? Tone.BAD : Tone.PLAIN,
                causes.isEmpty() ? text : text + "  (" + String.join("; ", causes) + ")");
    }

    static List<Line> events(JsonNode events) {
        List<Line> lines = new ArrayList<>();
        events.forEach(event -> lines.add(event(event)));
        return lines;
    }

    static List<Line> sessions(JsonNode tables) {
        TextTable table = new TextTable("POOL", "BY", "SESSIONS", "LIMIT", "EVICTED", "MEMORY");
        for (JsonNode each : tables) {
            table.add(
                    each.path("evicted").asLong() > 0 ? Tone.WARN : Tone.PLAIN,
                    each.path("pool").asText(),
                    each.path("on").asText(),
                    each.path("sessions").asLong(),
                    each.path("limit").asLong(),
                    each.path("evicted").asLong(),
                    Words.bytes(each.path("memoryBytes")));
        }
        return table.worstFirst().lines();
    }

    static List<Line> cluster(JsonNode cluster) {
        boolean ready = cluster.path("ready").asBoolean();
        TextTable table = new TextTable("NODE", "READY", "LAG", "DIFFERED", "LINK");
        for (JsonNode peer : cluster.path("peers")) {
            boolean peerReady = peer.path("ready").asBoolean();
            boolean relayed = !peer.path("via").isEmpty();
            table.add(
                    peerReady && !relayed ? Tone.PLAIN : Tone.WARN,
                    peer.path("name").asText(),
                    peerReady ? "yes" : "no",
                    peer.path("lag").asLong(),
                    peer.path("differences").asText(),
                    relayed ? "relayed through " + Words.list(peer.path("via")) : "direct");
        }
        for (JsonNode name : cluster.path("unreachable")) {
            table.add(Tone.BAD, name.asText(), "", "", "", "unreachable");
        }
        TextTable digests = new TextTable("SESSIONS OF", "DIGEST");
        for (JsonNode each : cluster.path("digests")) {
            digests.add(
                    Tone.PLAIN, each.path("pool").asText(), each.path("digest").asText());
        }
        List<Line> lines = new ArrayList<>();
        lines.add(new Line(
                ready ? Tone.PLAIN : Tone.BAD,
                "cluster " + cluster.path("name").asText() + ": this node is " + (ready ? "" : "not ") + "ready: "
                        + cluster.path("reason").asText()));
        lines.add(Line.plain("members: " + Words.list(cluster.path("members"))));
        lines.addAll(table.worstFirst().lines());
        lines.add(Line.plain(""));
        lines.addAll(digests.lines());
        return lines;
    }

    static List<Line> connections(JsonNode connections) {
        TextTable table = new TextTable("CLIENT", "LISTENER", "ENDPOINT", "AGE", "RECEIVED", "SENT");
        for (JsonNode each : connections) {
            table.add(
                    Tone.PLAIN,
                    each.path("client").asText(),
                    each.path("listener").asText(),
                    each.path("endpoint").asText(),
                    Words.lasting(each.path("ageMillis").asLong()),
                    Words.bytes(each.path("receivedBytes")),
                    Words.bytes(each.path("sentBytes")));
        }
        return table.lines();
    }
}
