/**
 * What commands are made of: the client of the admin API, the base of {@code ctl} commands, and text for a terminal.
 * Start with {@link io.millrace.proxy.control.client.AdminClient}.
 *
 * <p>Threading: the main thread of a command.
 */
package io.millrace.proxy.control.client;
