/**
 * What a feature implements and what it may use: start with {@link io.millrace.proxy.control.Feature}. The packages
 * below hold the decision store, the admin server, its reports and its client.
 *
 * <p>Threading: never a worker.
 */
package io.millrace.proxy.control;
