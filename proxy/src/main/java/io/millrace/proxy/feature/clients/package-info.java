/**
 * {@code millrace ctl clients}: the heaviest clients of the cluster. The entry type is {@link
 * io.millrace.proxy.feature.clients.ClientsFeature}.
 *
 * <p>Threading: the workers count, and one thread that exists only meanwhile starts and ends the counts.
 */
package io.millrace.proxy.feature.clients;
