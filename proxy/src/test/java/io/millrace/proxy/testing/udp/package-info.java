/** UDP and DNS peers for tests. */
package io.millrace.proxy.testing.udp;
