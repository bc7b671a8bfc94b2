package io.millrace.proxy.node.reload;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.session.Departures;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.node.Node;
import io.millrace.sessionsync.engine.EngineException;
import io.millrace.sessionsync.engine.SessionCopy;
import io.millrace.sessionsync.table.SessionTable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The sessions that a change of the configuration ends: counted for a preview, or copied for a rollback. */
@NullMarked
public final class EndingSessions {
    private static final Logger LOG = LoggerFactory.getLogger(Reloads.class);

    /** At most 20 MB, and a thirtieth of the heap. */
    private static final int MAX_COPIED =
            (int) Math.min(500_000, Runtime.getRuntime().maxMemory() / 30 / SessionCopy.BYTES_PER_SESSION);

    private final Node node;
    private final @Nullable SessionCopy copy;

    private EndingSessions(Node node, int limit) {
        this.node = node;
        this.copy = node.sessionTables().newCopyOrNull(limit);
    }

    /** By pool name; pools that lose none are left out. */
    public static Map<String, Long> count(Node node, Config next) {
        return new EndingSessions(node, 0).add(next);
    }

    static EndingSessions emptyCopy(Node node) {
        return new EndingSessions(node, MAX_COPIED);
    }

    /** Copies those that {@code next} would end. */
    void save(Config next) {
        long ending = add(next).values().stream().mapToLong(Long::longValue).sum();
        if (ending > MAX_COPIED) {
            LOG.warn("the reload ends {} sessions, of which a rollback can restore {}", ending, MAX_COPIED);
        }
    }

    private Map<String, Long> add(Config next) {
        Map<String, Long> counts = new LinkedHashMap<>();
        if (copy == null) {
            return counts;
        }
        Map<String, PoolConfig> nextPools = next.pools().stream().collect(Collectors.toMap(PoolConfig::name, p -> p));
        try {
            for (Pool pool : node.inForce().pools()) {
                for (SessionTable table : node.sessions().getOrDefault(pool.name(), List.of())) {
                    Set<Long> losing = Departures.losingSessions(pool.config(), nextPools.get(pool.name()));
                    long found = losing.isEmpty() ? 0 : copy.add(table, losing::contains);
                    if (found > 0) {
                        counts.merge(pool.name(), found, Long::sum);
                    }
                }
            }
        } catch (EngineException e) {
            LOG.warn("cannot read the sessions that a reload would end: {}", e.getMessage());
        }
        return counts;
    }

    void restore() {
        try {
            if (copy != null) {
                copy.restore();
            }
        } catch (EngineException e) {
            LOG.warn("cannot restore the sessions of the previous configuration: {}", e.getMessage());
        }
    }
}
