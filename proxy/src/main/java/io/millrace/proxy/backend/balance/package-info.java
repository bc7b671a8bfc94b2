/**
 * Balancing algorithms: in which order the endpoints of a pool get their work.
 *
 * <p>Lives here: one class per algorithm, over weights and indexes, each a {@link io.millrace.proxy.backend.balance.Balancer}; what is
 * under way comes in by {@link io.millrace.proxy.backend.balance.Loads}, who asks by a {@link io.millrace.proxy.backend.balance.HashKey}. Does not live here: endpoints, zones, tiers and health;
 * those are {@code io.millrace.proxy.backend.pool}, which says with {@link io.millrace.proxy.backend.balance.Candidates} who may be picked.
 *
 * <p>Threading: an instance belongs to one event loop. Pure: no Netty, no clock; chance comes in as a seeded
 * generator. What event loops share, such as a table, is immutable.
 */
package io.millrace.proxy.backend.balance;
