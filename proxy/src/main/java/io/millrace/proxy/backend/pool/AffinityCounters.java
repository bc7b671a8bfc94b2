package io.millrace.proxy.backend.pool;

import java.util.concurrent.atomic.LongAdder;

/**
 * What became of clients that stay with an endpoint.
 *
 * <p>Threading: any thread.
 *
 * @param kept requests that went to the endpoint that their cookie names
 * @param given answers that gave a client its endpoint, the first one or another
 * @param unusable requests whose endpoint could not be used
 * @param ignored cookies that name nothing: forged ones, those of another pool, of an endpoint that is gone, or by a secret that is gone
 */
public record AffinityCounters(LongAdder kept, LongAdder given, LongAdder unusable, LongAdder ignored) {

    AffinityCounters() {
        this(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder());
    }
}
