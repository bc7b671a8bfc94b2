/** Certificates and TLS peers for tests. */
package io.millrace.proxy.testing.tls;
