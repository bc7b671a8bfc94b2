/**
 * Layer 4 forwarding in the kernel. {@link io.millrace.proxy.feature.forwarding.ForwardingFeature} is the entry. One
 * thread writes health decisions into nftables; another installs the rules, follows the flows and copies them to the
 * peers.
 */
package io.millrace.proxy.feature.forwarding;
