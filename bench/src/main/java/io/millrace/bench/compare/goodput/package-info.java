/**
 * The two ends of the goodput study: {@link io.millrace.bench.compare.goodput.ImpatientClients} and {@link
 * io.millrace.bench.compare.goodput.QueueingBackend}. Each instance belongs to the event loop that it is given.
 */
package io.millrace.bench.compare.goodput;
