/**
 * Open connections in an upgrade. {@link io.millrace.proxy.traffic.upgrade.ConnectionTransfer} sends and receives them on the
 * upgrade's thread, and a {@link io.millrace.proxy.traffic.upgrade.MovedRelay} runs on a worker of the successor.
 */
package io.millrace.proxy.traffic.upgrade;
