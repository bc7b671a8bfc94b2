/**
 * The keys of the core sections, the checks between them, and the code that builds their records. Entry type: {@code
 * ConfigSpec}. Threading: stateless; any thread but an event loop.
 */
package io.millrace.proxy.config.spec;
