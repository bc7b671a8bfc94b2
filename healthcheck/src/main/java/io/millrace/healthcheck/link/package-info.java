/**
 * The health of redundant links, kept apart from the health of the endpoints behind them.
 *
 * <p>Entry: {@link io.millrace.healthcheck.link.LinkMonitor}. Threading: the health loop.
 */
package io.millrace.healthcheck.link;
