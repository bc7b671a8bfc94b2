/**
 * Shared bandwidth: listeners in one group share a rate, in each direction.
 *
 * <p>Entry types: {@link io.millrace.proxy.net.bandwidth.BandwidthGroup}, which all workers share, and {@link
 * io.millrace.proxy.net.bandwidth.ThrottledSocket}, which belongs to the worker of its client connection.
 */
package io.millrace.proxy.net.bandwidth;
