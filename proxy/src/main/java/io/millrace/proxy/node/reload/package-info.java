/**
 * What builds on a node's {@code Reloads}: {@link io.millrace.proxy.node.reload.ReloadPreview} runs on an admin thread,
 * and {@link io.millrace.proxy.node.reload.ClusterReload} on {@code millrace-guard}.
 */
package io.millrace.proxy.node.reload;
