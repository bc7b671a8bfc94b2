package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.pool.AgentPlan;
import io.millrace.healthcheck.pool.FirstCheck;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.AgentConfig;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.HealthCheckConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.net.tls.CheckMaterial;
import io.millrace.proxy.net.tls.ClientTls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints and health plans of a pool's next version. Those that the change does not touch are taken over unread.
 *
 * @param diff from the endpoints of the previous version; it keeps none if the pool's settings or zones have changed
 */
@NullMarked
record PoolMembers(ListDiff diff, EndpointTable table, PoolPlan plan) {

    /** An endpoint as its pool lists it. */
    private record Listed(ZoneConfig zone, EndpointConfig endpoint) {

        static Listed at(PoolConfig pool, int place) {
            int inZone = place;
            for (ZoneConfig zone : pool.zones()) {
                if (inZone < zone.endpoints().size()) {
                    return new Listed(zone, zone.endpoints().get(inZone));
                }
                inZone -= zone.endpoints().size();
            }
            throw new IndexOutOfBoundsException(place);
        }
    }

    /** The members of {@code config}, with the endpoints of the previous version where they are the same. */
    static PoolMembers of(
            @Nullable Pool before,
            PoolConfig config,
            @Nullable String localZone,
            @Nullable ClientTls tls,
            int workers) {
        EndpointTable earlier = before == null ? EndpointTable.NONE : before.table();
        List<MemberPlan> earlierPlans =
                before == null ? List.of() : before.plan().members();
        ListDiff diff =
                before != null && Objects.equals(before.tlsOrNull(), tls) && sameSettings(before.config(), config)
                        ? diff(before.config().zones(), config.zones())
                        : ListDiff.whole(
                                earlierPlans.size(),
                                config.zones().stream()
                                        .mapToInt(zone -> zone.endpoints().size())
                                        .sum());
        Map<Endpoint.Identity, Endpoint> known = new HashMap<>();
        diff.removed(earlier.inOrder).forEach(endpoint -> known.put(endpoint.moveTo(config.name()), endpoint));
        Map<String, Endpoint> byName = new HashMap<>();
        List<Endpoint> endpoints = diff.carry(earlier.inOrder, place -> {
            Listed listed = Listed.at(config, place);
            Endpoint found = known.computeIfAbsent(identity(config, listed), added -> new Endpoint(added, workers));
            Endpoint endpoint = byName.computeIfAbsent(found.nameInPool(), _ -> found);
            endpoint.fallback(listed.endpoint().fallback());
            return endpoint;
        });
        List<MemberPlan> plans = diff.carry(earlierPlans, place -> {
            MemberPlan plan = plan(config, Listed.at(config, place), endpoints.get(place), tls);
            // An equal plan is in the old generation already, so the collector need not copy it.
            int was = earlier.find(endpoints.get(place));
            return was >= 0 && plan.equals(earlierPlans.get(was)) ? earlierPlans.get(was) : plan;
        });
        return new PoolMembers(
                diff, new EndpointTable(earlier, diff, endpoints, plans), plan(config, localZone, plans));
    }

    private static boolean sameSettings(PoolConfig before, PoolConfig next) {
        return withoutEndpoints(before).equals(withoutEndpoints(next));
    }

    private static PoolConfig withoutEndpoints(PoolConfig pool) {
        return pool.with(pool.zones().stream().map(zone -> zone.with(List.of())).toList());
    }

    private static ListDiff diff(List<ZoneConfig> before, List<ZoneConfig> next) {
        return ListDiff.concat(IntStream.range(0, next.size())
                .mapToObj(zone ->
                        ListDiff.of(before.get(zone).endpoints(), next.get(zone).endpoints()))
                .toList());
    }

    private static Endpoint.Identity identity(PoolConfig pool, Listed listed) {
        Endpoint.Way way = new Endpoint.Way(pool.upstream(), listed.endpoint().serverName());
        return new Endpoint.Identity(
                pool.name(), listed.zone().name(), listed.endpoint().address(), way);
    }

    private static MemberPlan plan(PoolConfig pool, Listed listed, Endpoint endpoint, @Nullable ClientTls tls) {
        EndpointConfig config = listed.endpoint();
        HealthCheckConfig check = config.healthCheck() != null ? config.healthCheck() : pool.healthCheck();
        Check own = check == null ? null : check.of(config, tls == null ? null : new CheckMaterial(tls));
        AgentConfig agent = check == null ? null : check.agent();
        return new MemberPlan(
                endpoint.nameInPool(),
                listed.zone().name(),
                listed.zone().tier(),
                config.weight(),
                config.state(),
                config.reportedDown() ? null : own,
                endpoint.passOver(),
                endpoint.traffic(),
                config.reportedDown(),
                config.ownState(),
                // With first-available, a smaller weight would send part of the traffic to the next endpoint.
                own == null || agent == null
                        ? null
                        : new AgentPlan(agent.beside(own.target()), pool.balance() != Balance.FIRST_AVAILABLE));
    }

    private static PoolPlan plan(PoolConfig config, @Nullable String localZone, List<MemberPlan> members) {
        Balance balance = config.balance();
        return new PoolPlan(
                config.name(),
                localZone,
                config.tiers(),
                config.slowStart(),
                config.ejection(),
                members,
                balance.hashes() || balance == Balance.FIRST_AVAILABLE ? FirstCheck.AWAIT_TIER : FirstCheck.AWAIT,
                // A zone is empty while its host names have no address.
                config.discovered()
                        || config.zones().stream()
                                .anyMatch(zone -> zone.endpoints().isEmpty()),
                config.connections().closeOnFailback());
    }
}
