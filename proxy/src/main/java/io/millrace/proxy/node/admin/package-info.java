/**
 * The admin listener of a running node, and the routes of the core. {@link io.millrace.proxy.node.admin.Admin} is the
 * entry; the server itself is in {@code control.admin}.
 *
 * <p>Threading: the admin threads.
 */
package io.millrace.proxy.node.admin;
