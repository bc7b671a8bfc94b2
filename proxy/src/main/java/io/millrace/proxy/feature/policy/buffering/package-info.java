/** The keys, status and metrics of {@code buffering}. The exchange does the work, on its worker, with {@code traffic.spool}. */
package io.millrace.proxy.feature.policy.buffering;
