package io.millrace.gtm.answer;

import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.gtm.source.SourceMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A configuration with its names resolved to indexes and its sources sorted for lookup. Immutable. */
@NullMarked
public final class Catalog {

    /**
     * A service, ready for {@link AnswerTable#resolve}.
     *
     * @param firstPolicy the index of its first policy among the policies of all services
     */
    public record IndexedService(GtmService service, SourceMap sources, int firstPolicy) {}

    record IndexedPolicy(PolicyId id, AccessPolicy policy, int defaultGroup, int backupGroup) {}

    /** A list of pools as a policy has it. */
    private record PoolList(List<String> names, List<Integer> weights) {}

    private final TrafficConfig config;
    private final Map<String, Integer> poolIndexes = new HashMap<>();
    private final Map<String, IndexedService> services = new LinkedHashMap<>();
    private final List<IndexedPolicy> policies = new ArrayList<>();
    /** The distinct pool lists of all policies, as pool indexes. Pools of weight 0 are left out. */
    private final List<int[]> groups = new ArrayList<>();
    /** For each of the groups, the weights of its pools; empty if it has none. */
    private final List<List<Integer>> groupWeights = new ArrayList<>();

    private final Set<Geo> geoSources = new HashSet<>();

    /** Throws {@link IllegalArgumentException} for a duplicate name, an unknown pool or a list of unlike pools. */
    public Catalog(TrafficConfig config) {
        this.config = config;
        for (AddressPool pool : config.pools()) {
            if (poolIndexes.put(pool.name(), poolIndexes.size()) != null) {
                throw new IllegalArgumentException("duplicate address pool " + pool.name());
            }
        }
        Map<PoolList, Integer> groupIndexes = new HashMap<>();
        for (GtmService service : config.services()) {
            IndexedService indexed = new IndexedService(service, new SourceMap(service), policies.size());
            if (services.put(service.name(), indexed) != null) {
                throw new IllegalArgumentException("duplicate service " + service.name());
            }
            for (AccessPolicy policy : service.policies()) {
                policies.add(new IndexedPolicy(
                        new PolicyId(service.name(), policy.name()),
                        policy,
                        groupIndexes.computeIfAbsent(
                                new PoolList(policy.defaultPools(), policy.defaultWeights()), this::addGroup),
                        groupIndexes.computeIfAbsent(
                                new PoolList(policy.backupPools(), policy.backupWeights()), this::addGroup)));
                for (QuerySource source : policy.sources()) {
                    if (source instanceof Geo geo) {
                        geoSources.add(geo);
                    }
                }
            }
        }
    }

    private int addGroup(PoolList list) {
        List<String> names = list.names();
        int[] group = new int[names.size()];
        for (int i = 0; i < group.length; i++) {
            group[i] = poolIndex(names.get(i));
            if (group[i] < 0) {
                throw new IllegalArgumentException("unknown address pool " + names.get(i));
            }
            if (config.pools().get(group[i]).hasHostNames()
                    != config.pools().get(group[0]).hasHostNames()) {
                throw new IllegalArgumentException("pools " + names + " mix host names and IP addresses");
            }
        }
        List<Integer> weights = list.weights();
        groups.add(IntStream.range(0, group.length)
                .filter(i -> weights.isEmpty() || weights.get(i) > 0)
                .map(i -> group[i])
                .toArray());
        groupWeights.add(weights.stream().filter(weight -> weight > 0).toList());
        return groups.size() - 1;
    }

    public TrafficConfig config() {
        return config;
    }

    /** In the order of the configuration. */
    public Collection<IndexedService> services() {
        return Collections.unmodifiableCollection(services.values());
    }

    public @Nullable IndexedService service(String name) {
        return services.get(name);
    }

    /** The AS numbers, countries and continents that any policy names. */
    public Set<Geo> geoSources() {
        return Collections.unmodifiableSet(geoSources);
    }

    /** Returns -1 for an unknown pool. */
    int poolIndex(String name) {
        return poolIndexes.getOrDefault(name, -1);
    }

    List<IndexedPolicy> policies() {
        return policies;
    }

    List<int[]> groups() {
        return groups;
    }

    List<Integer> weights(int group) {
        return groupWeights.get(group);
    }
}
