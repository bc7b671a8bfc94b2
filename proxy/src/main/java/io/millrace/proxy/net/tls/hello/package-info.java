/** Parses the first TLS messages without an engine. Entry type: {@code ClientHelloReader}, on a worker. */
package io.millrace.proxy.net.tls.hello;
