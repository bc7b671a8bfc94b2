/**
 * Latency during takeovers, bursts, reloads and upgrades. {@link io.millrace.bench.compare.events.EventsStudy} is the
 * entry point. Everything here runs on the main thread; the clients have two event loops.
 */
package io.millrace.bench.compare.events;
