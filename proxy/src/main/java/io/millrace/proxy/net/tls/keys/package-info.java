/**
 * Reads and checks certificate, key, CA and OCSP files. Entry types: {@code Identity} and {@code Trust}. No worker
 * reads a file.
 */
package io.millrace.proxy.net.tls.keys;
