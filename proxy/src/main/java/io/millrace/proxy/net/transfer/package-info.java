/**
 * What a process passes to its successor in an upgrade: messages with file descriptors. Each owner of a socket or of state
 * implements {@link io.millrace.proxy.net.transfer.UpgradePart}. Nothing here runs on a worker.
 */
package io.millrace.proxy.net.transfer;
