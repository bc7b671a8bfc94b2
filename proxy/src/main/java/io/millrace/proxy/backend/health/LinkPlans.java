package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.link.LinkChoice;
import io.millrace.healthcheck.link.LinkPlan;
import io.millrace.healthcheck.link.ZonePlan;
import io.millrace.healthcheck.pool.AgentPlan;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.egress.LinkUse;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns links and pools into the plans of the health check library, with each check bound to its links. */
@NullMarked
public final class LinkPlans {

    /** In a zone without network health checks, this many endpoints are probed to test its links. */
    private static final int MAX_LINK_PROBES = 3;

    private static final CheckTiming LINK_PROBE_TIMING = new CheckTiming(
            Duration.ofSeconds(2), Duration.ofSeconds(1), 2, 3, 10, Duration.ofMillis(500), Duration.ofSeconds(10));

    private LinkPlans() {}

    public static LinkPlan of(Link link) {
        Check own = link.config().healthCheck();
        return new LinkPlan(
                link.name(),
                own == null ? null : over(own, List.of(link)),
                link.config().limits(),
                link.config().holdDown());
    }

    /** The pool's plan, with the checks of endpoints that have links running over those. */
    static PoolPlan of(Pool pool) {
        PoolPlan plan = pool.plan();
        if (pool.config().zones().stream().allMatch(zone -> zone.via().isEmpty())) {
            return plan;
        }
        List<MemberPlan> members = IntStream.range(0, plan.members().size())
                .mapToObj(index -> {
                    MemberPlan member = plan.members().get(index);
                    EndpointLinks links = pool.endpoints().get(index).linksOrNull();
                    Check check = healthCheck(member, links);
                    return withAgentOver(check == null ? member : member.withCheck(check), links);
                })
                .toList();
        return plan.with(members);
    }

    private static MemberPlan withAgentOver(MemberPlan member, @Nullable EndpointLinks links) {
        AgentPlan agent = member.agent();
        Check polls = agent == null || links == null ? null : over(agent.check(), all(links));
        return agent == null || polls == null ? member : member.withAgent(new AgentPlan(polls, agent.weighs()));
    }

    /** The pool's zones that have links. */
    public static Stream<ZonePlan> zonesOf(Pool pool) {
        return pool.config().zones().stream()
                .filter(zone -> !zone.via().isEmpty())
                .map(zone -> of(pool, zone));
    }

    private static ZonePlan of(Pool pool, ZoneConfig zone) {
        List<ZonePlan.Endpoint> endpoints = new ArrayList<>();
        List<MemberPlan> members = pool.plan().members();
        for (int index = 0; index < members.size(); index++) {
            MemberPlan member = members.get(index);
            EndpointLinks links = pool.endpoints().get(index).linksOrNull();
            if (links != null && member.zone().equals(zone.name())) {
                Check check = healthCheck(member, links);
                endpoints.add(new ZonePlan.Endpoint(
                        all(links).stream().map(Link::name).toList(),
                        check == null && endpoints.size() < MAX_LINK_PROBES ? linkProbe(links) : check,
                        check != null,
                        choice -> links.publish(link -> use(choice, link.name()))));
            }
        }
        return new ZonePlan(pool.name(), zone.name(), zone.via().levels(), endpoints);
    }

    /** Null if the endpoint has no links, or no check that uses the network. */
    private static @Nullable Check healthCheck(MemberPlan member, @Nullable EndpointLinks links) {
        Check check = member.check();
        return check == null || links == null || check.probe() instanceof Probe.Command
                ? null
                : over(check, all(links));
    }

    /** Null if there is no other link to move to, no port to probe, or if each link has its own check. */
    private static @Nullable Check linkProbe(EndpointLinks endpoint) {
        List<Link> links = all(endpoint);
        if (links.size() < 2
                || EndpointAddress.lacksPort(endpoint.address())
                || links.stream().allMatch(link -> link.config().healthCheck() != null)) {
            return null;
        }
        return over(reach(endpoint.address()), links);
    }

    /** A check that passes when anything answers at an address. */
    static Check reach(InetSocketAddress address) {
        Target target = new Target(address, null, null, Target.ProxyHeader.NONE);
        return new Check(new Probe.Reach(), target, LINK_PROBE_TIMING);
    }

    /** One check for each link of an endpoint, or the check itself for an endpoint without links. */
    static List<Check> overEachLink(Check check, @Nullable EndpointLinks links) {
        Check overAll = links == null ? null : over(check, all(links));
        return overAll == null
                ? List.of(check)
                : overAll.links().stream().map(overAll::over).toList();
    }

    /** Null if none of the links has a source address of the target's family. */
    private static @Nullable Check over(Check check, List<Link> links) {
        InetAddress address = check.target().address().getAddress();
        var reaching = links.stream()
                .filter(link -> link.config().reaches(address))
                .map(link -> LinkEgress.of(link, address))
                .toList();
        return reaching.isEmpty() ? null : new Check(check.probe(), check.target(), check.timing(), reaching);
    }

    private static List<Link> all(EndpointLinks links) {
        return Stream.concat(links.primary().stream(), links.backup().stream()).toList();
    }

    private static LinkUse use(LinkChoice choice, String link) {
        if (choice.active().contains(link)) {
            return LinkUse.ACTIVE;
        }
        if (choice.standby().contains(link)) {
            return LinkUse.STANDBY;
        }
        if (choice.degraded().contains(link)) {
            return LinkUse.DEGRADED;
        }
        return choice.down().contains(link) ? LinkUse.DOWN : LinkUse.DRAINED;
    }
}
