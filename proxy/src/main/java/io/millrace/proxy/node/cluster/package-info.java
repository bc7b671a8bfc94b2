/**
 * A node as a member of a cluster. {@code NodeCluster} joins it when the node starts, and {@code Recovery} decides on
 * {@code millrace-decisions} whether the node is ready.
 */
package io.millrace.proxy.node.cluster;
