/**
 * HTTP connections of clients. The entries are {@link Http1Downstream}, {@link Http2Downstream} and {@link
 * Http3Downstream}; each stays on its worker.
 */
package io.millrace.proxy.traffic.http.downstream;
