package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.net.loop.Clocks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two nodes against a model that knows neither pool names nor the zone of an endpoint's override. One pool changes its
 * name and its zones on each node by itself. Its twin has the same servers all along.
 */
@NullMarked
class OverrideModelTest {

    private static final List<String> NAMES = List.of("app", "orders", "shop");
    private static final List<String> ADDRESSES = List.of("192.0.2.1:80", "192.0.2.2:80", "192.0.2.3:80");
    private static final List<AdminState> STATES = List.of(AdminState.values());
    private static final Map<String, Config> FILES = new HashMap<>();

    private long nowMillis = 1_800_000_000_000L;
    private final Clocks clocks = new Clocks(() -> 0, () -> Instant.ofEpochMilli(nowMillis));

    /** The pool is "main", "twin" or "all". The subject is a zone, an address, or "weight" and an address. */
    private record Target(String pool, String subject) {}

    /** A null value is a restore. */
    private record Call(long atMillis, @Nullable String value, long untilMillis) {}

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("millrace.seeds", 12));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void nodesApplyWhatTheModelDoes(int seed) throws IOException {
        Random random = new Random(seed);
        List<Site> sites = List.of(new Site("n0"), new Site("n1"));
        List<String> history = new ArrayList<>();
        for (int step = 0; step < 120; step++) {
            nowMillis += 1_000;
            sites.forEach(site -> site.node.decisions.refreshAfter(() -> {}));
            int index = random.nextInt(2);
            history.add("n" + index + " " + sites.get(index).step(random, sites.get(1 - index)));
            for (Site site : sites) {
                assertThat(site.node.endpoints())
                        .as(() -> String.join("\n", history))
                        .isEqualTo(site.expected());
            }
        }
        sites.forEach(site -> site.node.close());
    }

    private final class Site {
        private final Map<Target, Call> own = new HashMap<>();
        private final Map<Target, Call> shared = new HashMap<>();
        private String name = "app";

        /** How many endpoints of the main pool are in zone a. */
        private int inZoneA = 1;

        private OverrideNode node;

        Site(String nodeName) {
            node = new OverrideNode(nodeName, clocks, file());
        }

        String step(Random random, Site peer) throws IOException {
            int kind = random.nextInt(10);
            if (kind < 2) {
                node.receiveFrom(peer.node);
                peer.shared.forEach((target, call) ->
                        shared.merge(target, call, (one, other) -> one.atMillis > other.atMillis ? one : other));
                return "receives";
            }
            if (kind < 4) {
                name = NAMES.get(random.nextInt(NAMES.size()));
                inZoneA = 1 + random.nextInt(2);
                if (kind == 2) {
                    node.reload(file());
                } else {
                    node = node.restart(file());
                }
                return (kind == 2 ? "reloads " : "restarts ") + name + " " + inZoneA;
            }
            return call(random, kind < 6);
        }

        private String call(Random random, boolean restores) {
            String pool = random.nextInt(4) == 0 ? "twin" : "main";
            int place = random.nextInt(ADDRESSES.size());
            String zone = zone(pool, place);
            int width = random.nextInt(4);
            Scope scope = switch (width) {
                case 0 -> Scope.ofZoneInAllPools(zone);
                case 1 -> Scope.ofZone(name(pool), zone);
                default -> Scope.ofMember(name(pool), zone + "/" + ADDRESSES.get(place));
            };
            Target state = new Target(width == 0 ? "all" : pool, width < 2 ? zone : ADDRESSES.get(place));
            Target weight = new Target(pool, "weight " + state.subject);
            OverrideScope where = random.nextInt(4) == 0 ? OverrideScope.NODE : OverrideScope.CLUSTER;
            Map<Target, Call> calls = where == OverrideScope.NODE ? own : shared;
            Origin origin = new Origin("ann", "", "", Instant.ofEpochMilli(nowMillis));
            Call restore = new Call(nowMillis, null, Long.MAX_VALUE);
            if (restores) {
                boolean possible = List.of(state, weight).stream()
                        .anyMatch(
                                target -> applied(target) != null && (where == OverrideScope.CLUSTER || isOwn(target)));
                boolean needless = width < 2 && applied(state) == null;
                StoredState before = node.decisions.state();
                assertThat(accepts(() -> node.overrides.clear(List.of(scope), scope.member() != null, origin, where)))
                        .isEqualTo(possible || needless);
                if (possible) {
                    calls.putAll(Map.of(state, restore, weight, restore));
                } else {
                    assertThat(node.decisions.state()).isEqualTo(before);
                }
                return "restores " + scope + " " + where;
            }

            Duration lasting = random.nextBoolean() ? null : Duration.ofMillis(500 + 1_000L * random.nextInt(30));
            AdminOverride override = width == 3
                    ? new AdminOverride(scope, null, 2 + random.nextInt(5), origin, lasting)
                    : new AdminOverride(scope, STATES.get(random.nextInt(3)), null, origin, lasting);
            Target target = width == 3 ? weight : state;
            Call call = new Call(
                    nowMillis,
                    String.valueOf(width == 3 ? override.weight() : override.state()),
                    lasting == null ? Long.MAX_VALUE : nowMillis + lasting.toMillis());
            boolean needless =
                    override.state() == AdminState.READY && with(target, call).equals(with(target, null));
            boolean possible = !(needless && where == OverrideScope.NODE && applied(target) != null && !isOwn(target));
            assertThat(accepts(() -> node.overrides.set(List.of(override), where)))
                    .isEqualTo(possible);
            if (possible) {
                calls.put(target, needless ? restore : call);
            }
            return "sets " + override + " " + where;
        }

        private boolean isOwn(Target target) {
            Call mine = own.get(target);
            Call theirs = shared.get(target);
            return mine != null && isActive(mine) && (theirs == null || theirs.atMillis < mine.atMillis);
        }

        private @Nullable Call applied(Target target) {
            Call call = (isOwn(target) ? own : shared).get(target);
            return call != null && isActive(call) ? call : null;
        }

        private boolean isActive(Call call) {
            return call.value != null && nowMillis < call.untilMillis;
        }

        Map<String, String> expected() {
            return with(new Target("", ""), null);
        }

        /** The endpoints, if one target had this call instead of its own. */
        private Map<String, String> with(Target changed, @Nullable Call instead) {
            Map<String, String> endpoints = new TreeMap<>();
            for (String pool : List.of("main", "twin")) {
                for (int place = 0; place < ADDRESSES.size(); place++) {
                    String zone = zone(pool, place);
                    String address = ADDRESSES.get(place);
                    List<Call> closing = new ArrayList<>();
                    for (Target target :
                            List.of(new Target("all", zone), new Target(pool, zone), new Target(pool, address))) {
                        Call call = target.equals(changed) ? instead : applied(target);
                        if (call != null && "READY".equals(call.value)) {
                            closing.removeIf(wider -> wider.atMillis < call.atMillis);
                        } else if (call != null) {
                            closing.add(call);
                        }
                    }
                    boolean maintenance = closing.stream().anyMatch(call -> "MAINTENANCE".equals(call.value));
                    String state = maintenance ? "MAINTENANCE" : closing.isEmpty() ? "READY" : "DRAINING";
                    Call weight = applied(new Target(pool, "weight " + address));
                    endpoints.put(
                            name(pool) + "/" + zone + "/" + address,
                            state + " " + (weight == null ? "1" : weight.value));
                }
            }
            return endpoints;
        }

        private String name(String pool) {
            return pool.equals("main") ? name : pool;
        }

        private String zone(String pool, int place) {
            return place < (pool.equals("main") ? inZoneA : 1) ? "a" : "b";
        }

        private Config file() {
            return FILES.computeIfAbsent(pool("twin", 1) + ", " + pool(name, inZoneA), OverrideNode::file);
        }
    }

    private static String pool(String name, int inZoneA) {
        return "{ name: %s, zones: [ { name: a, endpoints: %s }, { name: b, endpoints: %s } ] }"
                .formatted(name, ADDRESSES.subList(0, inZoneA), ADDRESSES.subList(inZoneA, ADDRESSES.size()));
    }

    private interface Change {
        CompletableFuture<Delivery> make() throws DecisionRefusedException;
    }

    private static boolean accepts(Change change) {
        try {
            var unused = change.make();
            return true;
        } catch (DecisionRefusedException refused) {
            return false;
        }
    }
}
