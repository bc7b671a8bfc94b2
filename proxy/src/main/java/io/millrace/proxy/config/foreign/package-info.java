/**
 * The syntax of other proxies' files, for the importer and for the snippets of Ingresses. {@link
 * io.millrace.proxy.config.foreign.NginxParser} is the entry. It runs on its caller's thread.
 */
package io.millrace.proxy.config.foreign;
