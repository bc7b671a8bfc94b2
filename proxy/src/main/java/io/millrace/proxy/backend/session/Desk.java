package io.millrace.proxy.backend.session;

import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.publish.Publisher;

/**
 * What one worker has for the tables of all pools.
 *
 * <p>Threading: its worker.
 *
 * @param told the ring through which the thread of the tables learns of assignments and uses
 * @param hashes for what clients are known by
 * @param recent what all workers assigned in the last moments
 */
record Desk(Publisher told, KeyedHash hashes, Recent recent) {}
