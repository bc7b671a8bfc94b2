/**
 * The key framework: it reads YAML against a {@code Section} of {@code Key}s, and collects the problems in a {@code
 * Reading}. It declares no key. Threading: any thread but an event loop.
 */
package io.millrace.proxy.config.schema;
