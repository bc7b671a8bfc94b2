/**
 * The wiring of the DNS traffic manager, whose logic is the module {@code gtm}: its keys, decisions, metrics, routes and
 * commands. {@link io.millrace.proxy.feature.gtm.NodeGtm} is the running part.
 *
 * <p>Threading: health decisions on the health thread, queries on the DNS server's own threads.
 */
package io.millrace.proxy.feature.gtm;
