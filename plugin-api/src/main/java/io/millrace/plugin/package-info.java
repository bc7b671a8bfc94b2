/**
 * The two extension points of Millrace: {@link io.millrace.plugin.FilterFactory} and
 * {@link io.millrace.plugin.EndpointSourceFactory}. A jar lists its factories in {@code META-INF/services}.
 *
 * <p>Plug-ins implement the factories, {@code HttpFilter} and {@code EndpointSource}. Millrace implements the other
 * interfaces, and later releases may add methods to them.
 */
package io.millrace.plugin;
