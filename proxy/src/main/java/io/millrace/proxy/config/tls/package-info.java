/** The immutable certificate and TLS settings that listeners, pools and the cluster use. */
package io.millrace.proxy.config.tls;
