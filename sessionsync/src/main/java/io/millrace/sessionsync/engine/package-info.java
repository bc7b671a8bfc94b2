/**
 * The engine: JGroups for connections and discovery, and the one thread that drives replication.
 *
 * <pre>
 *   event loops --- rings ---&gt; thread of replication --- outbox of each member, a thread each ---&gt; JGroups ---&gt; TLS
 *                              thread of replication &lt;-------------- mailbox, bounded ---------- JGroups &lt;--- TLS
 * </pre>
 *
 * <p>Entry types: {@link io.millrace.sessionsync.engine.Replication}, and for a node alone
 * {@link io.millrace.sessionsync.engine.ReplicaThread}. All that JGroups carries of ours are frames of
 * {@link io.millrace.sessionsync.wire}; nothing is serialised by Java, nor read if it is. {@link io.millrace.sessionsync.gossip.Router} stands between the
 * replica and the network, and decides who is a member. A send of JGroups may wait for seconds when one receiver
 * does not read, so each member has a thread for it behind a bounded outbox: whoever is slow slows itself only. What does not fit
 * is refused or dropped and counted; replication tells it again.
 *
 * <p>Does not live here: what is said ({@link io.millrace.sessionsync.replicate}), and where settings and certificates come from.
 */
package io.millrace.sessionsync.engine;
