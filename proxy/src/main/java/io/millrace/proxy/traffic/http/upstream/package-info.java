/** HTTP connections to backends. {@link HttpUpstreams} is the entry; each connection stays on its worker. */
package io.millrace.proxy.traffic.http.upstream;
