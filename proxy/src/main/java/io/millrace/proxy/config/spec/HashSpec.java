package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.HashConfig;
import io.millrace.proxy.config.HashConfig.On;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.KeyOn;
import io.millrace.proxy.config.value.KeyOnType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The keys of {@code hash}: what the key is made of, and the bound on the load; and the rules about them. */
final class HashSpec {
    private static final int MOST_BY_RENDEZVOUS = 16;

    private static final Key<KeyOn<On>> ON = new Key<>(
            "on",
            new KeyOnType<>(On.class, List.of(On.SOURCE, On.PATH, On.TARGET)),
            false,
            new KeyOn<>(On.SOURCE, null),
            "source",
            "Source of the hash key. A request that lacks it is hashed by client address");
    private static final Key<Double> BOUNDED_LOAD = Key.withDefault(
            "bounded-load",
            Portions.offOrFactor("1", "10"),
            "off",
            "Maximum load of an endpoint, as a multiple of its fair share, before keys overflow to another, such as"
                    + " 1.25 for a cache with hot keys; with off, a key stays on its endpoint");
    static final Key<Values> HASH = Key.section(
            "hash", new Section(List.of(ON, BOUNDED_LOAD)), "Consistent hashing settings (maglev, rendezvous)");

    private HashSpec() {}

    /** Null for what does not hash. */
    static HashConfig buildOrNull(Values pool, Balance balance) {
        if (!balance.hashes()) {
            return null;
        }
        Values hash = pool.of(HASH);
        KeyOn<On> on = hash.of(ON);
        return new HashConfig(on.on(), on.name(), hash.of(BOUNDED_LOAD));
    }

    /** @param endpoints how many the pool names */
    static void check(Values pool, int endpoints, Reading reading) {
        Balance balance = pool.of(PoolSpec.BALANCE);
        boolean refused = pool.says(PoolSpec.BALANCE) && balance == null;
        if (pool.says(HASH) && !refused && (balance == null || !balance.hashes())) {
            reading.refuse(
                    pool.located(HASH).spot(),
                    "hash of a pool that does not hash (expected: balance maglev or rendezvous, or the key left out)");
        }
        if (balance == Balance.RENDEZVOUS && endpoints > MOST_BY_RENDEZVOUS) {
            reading.refuse(
                    pool.located(PoolSpec.BALANCE).spot(),
                    "rendezvous over " + endpoints + " endpoints (expected: at most " + MOST_BY_RENDEZVOUS
                            + ", since each pick looks at all of them; maglev for more)");
        }
    }

    /** By the name of each pool that hashes on what only requests have: what that is. */
    static Map<String, String> onRequests(List<Located<Values>> pools) {
        Map<String, String> onRequests = new HashMap<>();
        for (Located<Values> pool : pools) {
            Values hash = pool.value().of(HASH);
            KeyOn<On> on = hash == null ? null : hash.of(ON);
            String name = pool.value().of(PoolSpec.NAME);
            if (on != null && on.on() != On.SOURCE && name != null) {
                onRequests.put(name, on.written());
            }
        }
        return onRequests;
    }
}
