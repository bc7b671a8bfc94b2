/**
 * The configuration file, read strictly into immutable records.
 *
 * <p>Lives here: the records ({@link io.millrace.proxy.config.Config} and what hangs below it), and the reader. Does
 * not live here: the keys ({@code config.spec}), or anything that acts on a configuration; no socket is opened and no
 * name is resolved.
 *
 * <p>Entry type: {@link io.millrace.proxy.config.ConfigReader}. Threading: stateless; any thread, never an event loop
 * (files are read).
 */
package io.millrace.proxy.config;
