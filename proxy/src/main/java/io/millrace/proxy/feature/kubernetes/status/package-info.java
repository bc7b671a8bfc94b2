/** Reports back to the cluster. {@code StatusWriter} and its {@code Lease} have one thread each. */
package io.millrace.proxy.feature.kubernetes.status;
