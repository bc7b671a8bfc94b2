/**
 * Runs the filters and endpoint sources of users. {@link io.millrace.proxy.feature.plugin.NodePlugins} is the entry type.
 * A plug-in's code runs on its own threads, except for the calls of a non-blocking filter, which run on the workers.
 */
package io.millrace.proxy.feature.plugin;
