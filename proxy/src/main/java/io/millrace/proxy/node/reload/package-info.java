/**
 * Reloads, their guard and rollbacks. Entry type: {@code Reloads}. {@code ReloadPreview} runs on an admin thread, and
 * {@code ClusterReload} on {@code millrace-guard}.
 */
package io.millrace.proxy.node.reload;
