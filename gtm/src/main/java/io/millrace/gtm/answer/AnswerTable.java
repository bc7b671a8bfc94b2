package io.millrace.gtm.answer;

import io.millrace.gtm.answer.Catalog.IndexedPolicy;
import io.millrace.gtm.answer.Catalog.IndexedService;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.gtm.source.GeoData;
import io.millrace.gtm.source.SourceMap;
import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ServiceQuery;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The answer function, applied to one configuration, one set of GeoIP data and one set of {@link Conditions}. The DNS
 * server calls {@link #resolve}, and operators call {@link #explain}. To ask what would happen under other conditions,
 * call {@link #with}. Immutable.
 */
@NullMarked
public final class AnswerTable {
    private final Catalog catalog;
    private final GeoData geo;
    /** Only the facts that policies name. */
    private final GeoData routingGeo;

    private final Conditions conditions;
    private final AddressPoolStatus[] pools;
    private final PoolGroup[] groups;
    private final PolicyStatus[] policies;

    public static AnswerTable of(Catalog catalog, GeoData geo, Conditions conditions) {
        return new AnswerTable(catalog, geo, geo.retain(catalog.geoSources()), conditions, null);
    }

    /** The table for other conditions. The statuses that do not change are the same objects as in this table. */
    public AnswerTable with(Conditions other) {
        return new AnswerTable(catalog, geo, routingGeo, other, this);
    }

    /** The table for other GeoIP data. */
    public AnswerTable with(GeoData other) {
        return new AnswerTable(catalog, other, other.retain(catalog.geoSources()), conditions, this);
    }

    private AnswerTable(
            Catalog catalog, GeoData geo, GeoData routingGeo, Conditions conditions, @Nullable AnswerTable previous) {
        this.catalog = catalog;
        this.geo = geo;
        this.routingGeo = routingGeo;
        this.conditions = conditions;
        pools = new AddressPoolStatus[catalog.config().pools().size()];
        BitSet changed = new BitSet();
        for (int i = 0; i < pools.length; i++) {
            pools[i] = AddressPoolStatus.of(catalog.config().pools().get(i), conditions);
            if (previous != null && previous.pools[i].equals(pools[i])) {
                pools[i] = previous.pools[i];
            } else {
                changed.set(i);
            }
        }
        groups = new PoolGroup[catalog.groups().size()];
        for (int i = 0; i < groups.length; i++) {
            int[] members = catalog.groups().get(i);
            groups[i] = previous != null && !containsAny(changed, members)
                    ? previous.groups[i]
                    : new PoolGroup(
                            Arrays.stream(members).mapToObj(pool -> pools[pool]).toList(), catalog.weights(i));
        }
        policies = new PolicyStatus[catalog.policies().size()];
        for (int i = 0; i < policies.length; i++) {
            policies[i] = decide(catalog.policies().get(i), previous == null ? null : previous.policies[i]);
        }
    }

    private static boolean containsAny(BitSet set, int[] members) {
        for (int member : members) {
            if (set.get(member)) {
                return true;
            }
        }
        return false;
    }

    private PolicyStatus decide(IndexedPolicy policy, @Nullable PolicyStatus before) {
        PoolGroup defaults = groups[policy.defaultGroup()];
        PoolGroup backups = groups[policy.backupGroup()];
        TrafficOverride pin = conditions.pinOf(policy.id());
        boolean held = defaults.available()
                && !conditions.holds().isEmpty()
                && conditions.holds().contains(policy.id());
        return before != null && before.isOf(defaults, backups, pin, held)
                ? before
                : new PolicyStatus(policy.id(), policy.policy(), defaults, backups, pin, held);
    }

    /** Answers a query for a service of this table's catalog. It neither allocates nor locks. */
    public void resolve(IndexedService service, ServiceQuery query, ServiceAnswer answer) {
        int match = match(service, query);
        PolicyStatus policy = policy(service, match);
        if (policy.fails(query.type())) {
            answer.fail();
            return;
        }
        policy.answers(query.type()).fill(answer, query.random());
        answer.setTtlSeconds(service.service().ttlSeconds());
        answer.setScopeBits(SourceMap.scopeBits(match));
    }

    /** What {@link #resolve} answers for the same arguments, with the reasons. Null for an unknown service. */
    public @Nullable Explanation explain(String name, ServiceQuery.Type type, InetAddress source, long random) {
        IndexedService service = catalog.service(name);
        if (service == null) {
            return null;
        }
        // As a subnet, for its scope, and as the resolver, for the policy of a private address.
        int match = match(
                service, ServiceQuery.of(type, source, random).viaResolver(ServiceQuery.of(type, source, random)));
        PolicyStatus policy = policy(service, match);
        return new Explanation(
                service.service(),
                type,
                source,
                geo.locate(source),
                policy,
                SourceMap.scopeBits(match),
                policy.fails(type) ? List.of() : policy.answers(type).choose(random));
    }

    private int match(IndexedService service, ServiceQuery query) {
        return service.sources().match(routingGeo, query);
    }

    /** The policy that {@link #resolve} follows for a query. */
    public PolicyStatus policy(IndexedService service, ServiceQuery query) {
        return policy(service, match(service, query));
    }

    private PolicyStatus policy(IndexedService service, int match) {
        return policies[service.firstPolicy() + SourceMap.policy(match)];
    }

    public Catalog catalog() {
        return catalog;
    }

    public Conditions conditions() {
        return conditions;
    }

    /** In the order of the configuration. */
    public List<AddressPoolStatus> pools() {
        return Collections.unmodifiableList(Arrays.asList(pools));
    }

    public @Nullable AddressPoolStatus pool(String name) {
        int index = catalog.poolIndex(name);
        return index < 0 ? null : pools[index];
    }

    /** The policies of all services, in the order of the configuration. */
    public List<PolicyStatus> policies() {
        return Collections.unmodifiableList(Arrays.asList(policies));
    }

    /** The policies of one service; none for an unknown service. */
    public List<PolicyStatus> policies(String name) {
        IndexedService service = catalog.service(name);
        if (service == null) {
            return List.of();
        }
        int first = service.firstPolicy();
        return policies().subList(first, first + service.service().policies().size());
    }
}
