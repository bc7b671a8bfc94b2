/**
 * Where an operator looks at a node and steers it: a small HTTP server of its own, and what it answers.
 *
 * <p>Lives here: who may ask ({@link io.millrace.proxy.control.admin.Access}), what may be asked ({@link io.millrace.proxy.control.admin.Route}) and how
 * it is carried. Does not live here: anything on the way of traffic, nor how a report is made ({@code report}).
 *
 * <p>Entry type: {@link io.millrace.proxy.control.admin.AdminServer}. Threading: sockets belong to one loop, {@code millrace-admin}; what takes time is
 * done by {@code millrace-admin-work}, what waits for workers by {@code millrace-admin-waiting}, a scrape by
 * {@code millrace-admin-scrape}, a reload by {@code millrace-reload}.
 * {@code millrace-admin-users} finds the user of a connection. No worker waits for any of them.
 *
 * <p>Why a library speaks HTTP here, and not the engine of the data path: bodies are small and complete, speed counts for nothing,
 * and a mistake here must not be one there.
 */
package io.millrace.proxy.control.admin;
