package io.millrace.proxy.backend.pool;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * How often what went to a pool has failed, by the word that the access log has for the reason.
 *
 * <p>Threading: any thread. Limits: the words are this program's own.
 * <br>Why by words: requests and connections fail for reasons of their own, and a pool may serve both.
 */
public final class FailureCounts {

    private final Map<String, LongAdder> byWord = new ConcurrentHashMap<>();

    public void add(String word) {
        add(word, 1);
    }

    public void add(String word, long count) {
        byWord.computeIfAbsent(word, unseen -> new LongAdder()).add(count);
    }

    public long count(String word) {
        LongAdder counted = byWord.get(word);
        return counted == null ? 0 : counted.sum();
    }
}
