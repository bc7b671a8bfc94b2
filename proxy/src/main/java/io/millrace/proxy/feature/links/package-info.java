/**
 * Links to backends: their keys, health, load, drains and reports. {@link io.millrace.proxy.feature.links.NodeLinks} is
 * the running part; the sockets that use a link are in {@code net.egress}.
 *
 * <p>Threading: health and load on the health thread.
 */
package io.millrace.proxy.feature.links;
