/**
 * A line for each exchange and each connection: what it was, how long each part took, and who ended it.
 *
 * <p>On the worker an {@link io.millrace.proxy.traffic.accesslog.AccessRecord} gathers the facts, a {@link io.millrace.proxy.traffic.accesslog.LineFormat}
 * makes a line of them, and a {@link io.millrace.proxy.traffic.accesslog.Pen} puts it into a {@link io.millrace.proxy.traffic.accesslog.LineRing}. A thread of
 * the {@link io.millrace.proxy.traffic.accesslog.LineSink} takes the lines out of the rings of all workers and writes them to a
 * {@link io.millrace.proxy.traffic.accesslog.Destination}. Workers never wait for it: where a ring is full the line is dropped, and counted.
 */
package io.millrace.proxy.traffic.accesslog;
