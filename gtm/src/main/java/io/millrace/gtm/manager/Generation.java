package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Catalog;
import io.millrace.gtm.zone.ServiceResolver;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    /** Pools that stay go on counting in {@code earlierAnswers}. */
    Generation(AnswerTable table, List<GeoFile> geoFiles, Map<String, LongAdder> earlierAnswers) {
        table.pools()
                .forEach(pool -> answers.put(pool.name(), earlierAnswers.getOrDefault(pool.name(), new LongAdder())));
        this.table = table;
        this.geoFiles = geoFiles;
    }

    Map<String, ServiceResolver> resolvers(QueryWatch queries) {
        Map<String, ServiceResolver> resolvers = new LinkedHashMap<>();
        for (Catalog.IndexedService service : table.catalog().services()) {
            resolvers.put(service.service().name(), (query, answer) -> {
                table.resolve(service, query, answer);
                queries.onQuery(table, service, query);
                LongAdder count = answers.get(answer.addressPool());
                if (count != null) {
                    count.increment();
                }
            });
        }
        return resolvers;
    }
}
