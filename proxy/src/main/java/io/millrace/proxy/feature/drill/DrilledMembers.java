package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ZoneConfig;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The members that the running drill fails. It follows reloads and the addresses of host names.
 *
 * <p>Threading: any thread.
 */
@NullMarked
final class DrilledMembers {

    private Collection<Pool> pools = List.of();
    private @Nullable DrillPlan plan;
    private volatile Set<String> names = Set.of();

    synchronized void follow(Collection<Pool> next) {
        pools = next;
        update();
    }

    synchronized void follow(@Nullable DrillPlan next) {
        plan = next;
        update();
    }

    private void update() {
        Set<String> next = new HashSet<>();
        if (plan != null) {
            for (Pool pool : pools) {
                add(pool, plan, next);
            }
        }
        names = next;
    }

    /* A pool's members are in the order of its zones and endpoints. */
    private static void add(Pool pool, DrillPlan plan, Set<String> names) {
        Iterator<MemberPlan> members = pool.plan().members().iterator();
        for (ZoneConfig zone : pool.config().zones()) {
            for (EndpointConfig endpoint : zone.endpoints()) {
                MemberPlan member = members.next();
                if (plan.fails(pool.name(), zone, endpoint)) {
                    names.add(pool.name() + "/" + member.name());
                }
            }
        }
    }

    boolean contains(String pool, MemberPlan member) {
        return names.contains(pool + "/" + member.name());
    }
}
