/**
 * Links: the ways out of this machine, and the choice of link and source address for each backend connection.
 *
 * <p>Entry types: {@link io.millrace.proxy.net.egress.Links} and {@link io.millrace.proxy.net.egress.EndpointLinks}. Workers
 * connect and count. The health thread decides which links are usable and publishes that here.
 */
package io.millrace.proxy.net.egress;
