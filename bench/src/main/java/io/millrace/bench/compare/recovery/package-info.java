/**
 * The two ends of the recovery study: {@link io.millrace.bench.compare.recovery.Backends} with faults, and the {@link
 * io.millrace.bench.compare.recovery.PoolLoad} on them. Each belongs to the event loop that it is given.
 */
package io.millrace.bench.compare.recovery;
