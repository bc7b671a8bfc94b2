package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Catalog;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.gtm.zone.ServiceResolver;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/**
 * One configuration and its latest answer table. The resolvers of a replaced generation go on answering from its last
 * table, so a reload loses no query.
 */
@NullMarked
final class Generation {
    volatile AnswerTable table;
    volatile List<GeoFile> geoFiles;

    /** By address pool. The map does not change. */
    final Map<String, LongAdder> answers = new HashMap<>();

    /** By service, the table that answers for a policy while it awaits first checks. */
    private volatile Map<String, AnswerTable> previous = Map.of();

    /** Pools that stay go on counting in {@code earlierAnswers}. */
    Generation(AnswerTable table, List<GeoFile> geoFiles, Map<String, LongAdder> earlierAnswers) {
        table.pools()
                .forEach(pool -> answers.put(pool.name(), earlierAnswers.getOrDefault(pool.name(), new LongAdder())));
        this.table = table;
        this.geoFiles = geoFiles;
    }

    /** Lets the services of {@code replaced} answer as they did while their new addresses are checked. */
    void succeed(Generation replaced) {
        Map<String, AnswerTable> tables = new HashMap<>();
        for (Catalog.IndexedService service : replaced.table.catalog().services()) {
            String name = service.service().name();
            boolean waits = replaced.table.policies(name).stream().anyMatch(PolicyStatus::awaitsChecks);
            tables.put(name, waits ? replaced.previous.getOrDefault(name, replaced.table) : replaced.table);
        }
        previous = tables;
    }

    /** Call it when no address awaits its first verdict. */
    void forgetPrevious() {
        previous = Map.of();
    }

    private void resolve(Catalog.IndexedService service, ServiceQuery query, ServiceAnswer answer, QueryWatch queries) {
        // Read first: they are forgotten after the table that no longer needs them is published.
        Map<String, AnswerTable> earlier = previous;
        AnswerTable current = table;
        current.resolve(service, query, answer);
        if (!answer.failed()) {
            queries.onQuery(current, service, query);
            return;
        }
        String name = service.service().name();
        AnswerTable old = earlier.get(name);
        if (old != null && current.policy(service, query).awaitsChecks()) {
            answer.clear();
            old.resolve(Objects.requireNonNull(old.catalog().service(name)), query, answer);
        }
    }

    Map<String, ServiceResolver> resolvers(QueryWatch queries) {
        Map<String, ServiceResolver> resolvers = new LinkedHashMap<>();
        for (Catalog.IndexedService service : table.catalog().services()) {
            resolvers.put(service.service().name(), (query, answer) -> {
                resolve(service, query, answer, queries);
                LongAdder count = answers.get(answer.addressPool());
                if (count != null) {
                    count.increment();
                }
            });
        }
        return resolvers;
    }
}
