/**
 * Times the commands, the admin routes and the console of a node with many sites.
 *
 * <p>Entry type: {@link io.millrace.bench.compare.interfaces.InterfacesStudy}. Threading: the main thread.
 */
package io.millrace.bench.compare.interfaces;
