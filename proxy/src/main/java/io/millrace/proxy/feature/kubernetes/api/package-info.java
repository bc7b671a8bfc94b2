/** The objects of a cluster: {@code Watches} fills an {@code ObjectStore}, on one thread for each kind. */
package io.millrace.proxy.feature.kubernetes.api;
