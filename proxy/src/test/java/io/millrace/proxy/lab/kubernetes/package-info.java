/**
 * The Helm chart and the controller against a real Kubernetes control plane. The entry type is {@code LabCluster}, which
 * runs on the test's thread in a network namespace with no route out.
 */
package io.millrace.proxy.lab.kubernetes;
