/**
 * Bans of client addresses, which an operator sets at run time for one node or the cluster.
 *
 * <p>Entry type: {@link io.millrace.proxy.feature.bans.Bans}. Workers only read its {@link
 * io.millrace.proxy.feature.bans.BanTable}. Threads: {@code millrace-bans} applies what peers send and what expires,
 * and {@code millrace-ban-delivery} waits for the disk and the peers. Neither runs without a ban.
 */
package io.millrace.proxy.feature.bans;
