package io.millrace.proxy.feature.cache;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What the cache of a node has done since the start. Threading: any thread. */
@NullMarked
final class CacheCounters {

    /** The responses that are stored now. */
    final LongAdder entries = new LongAdder();

    final LongAdder evictions = new LongAdder();

    /** Body bytes that were sent from the cache without a backend's transfer for that client, before compression. */
    final LongAdder servedBytes = new LongAdder();

    private final Map<CacheOutcome, LongAdder> requests = new EnumMap<>(CacheOutcome.class);

    CacheCounters() {
        Stream.of(CacheOutcome.values()).forEach(outcome -> requests.put(outcome, new LongAdder()));
    }

    LongAdder requests(CacheOutcome outcome) {
        return Objects.requireNonNull(requests.get(outcome));
    }
}
