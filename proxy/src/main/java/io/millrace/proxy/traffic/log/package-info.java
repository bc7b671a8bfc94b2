/**
 * The process log: its level and format, JSON lines, and debug lines about traffic. Access logs are in {@code accesslog}, and the
 * Logback setup is in {@code cli}.
 *
 * <p>Begin with {@link io.millrace.proxy.traffic.log.ProcessLog}. Threading: any thread.
 */
package io.millrace.proxy.traffic.log;
