package io.millrace.proxy.backend.upstream;

import org.jspecify.annotations.NullMarked;

/**
 * An endpoint's limit of idle connections, divided among the workers.
 *
 * @param reserved how many each worker may keep, without a shared write
 * @param shared how many more all workers together may keep
 */
@NullMarked
public record IdleQuota(int reserved, int shared) {
    /** Reserves half of {@code max}, and at least one connection for each worker unless {@code max} is 0. */
    public static IdleQuota of(int max, int workers) {
        int reserved = workers == 1 || max == 0 ? max : Math.max(1, max / 2 / workers);
        return new IdleQuota(reserved, Math.max(0, max - reserved * workers));
    }
}
