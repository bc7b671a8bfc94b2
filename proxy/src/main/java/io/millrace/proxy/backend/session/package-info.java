/**
 * Affinity: what binds a client to the endpoint that it was given.
 *
 * <p>Lives here: the tokens that stand for endpoints in cookies, with their secrets, and the seats of workers at the tables of sessions. Does
 * not live here: cookies and requests ({@code io.millrace.proxy.traffic.http}), which endpoint may be used ({@code io.millrace.proxy.backend.pool}), and the
 * tables themselves ({@code io.millrace.sessionsync}).
 */
package io.millrace.proxy.backend.session;
