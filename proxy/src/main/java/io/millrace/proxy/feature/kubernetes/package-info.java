/**
 * The controller for Ingresses and the Gateway API. {@code Controller} watches the objects, {@code Translation} turns them
 * into configuration under the node's lock, and the holder of a Lease reports on them.
 */
package io.millrace.proxy.feature.kubernetes;
