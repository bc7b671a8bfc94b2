/**
 * What comes of exchanges and connections, in numbers.
 *
 * <p>A worker notes the {@link io.millrace.proxy.stats.tally.Course} of each, and at its end puts it into its
 * {@link io.millrace.proxy.stats.tally.Reports}. From there one thread adds it to the {@link io.millrace.proxy.stats.tally.Tally} of the route that it
 * came by, and to that of its endpoint. Begin with {@link io.millrace.proxy.stats.tally.Ledger}. How the numbers are shown is none of this package's
 * business.
 */
package io.millrace.proxy.stats.tally;
