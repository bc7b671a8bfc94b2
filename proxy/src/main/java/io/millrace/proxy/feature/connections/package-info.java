/**
 * Lists and ends client connections: {@code ctl connections} and {@code ctl disconnect}.
 *
 * <p>Entry type: {@link io.millrace.proxy.feature.connections.ConnectionsFeature}. Threading: the admin and cluster
 * threads, which wait for the workers.
 */
package io.millrace.proxy.feature.connections;
