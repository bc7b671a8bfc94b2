/**
 * Automatic certificates (RFC 8555). {@link io.millrace.proxy.feature.acme.AcmeFeature} is the entry. On
 * {@code millrace-acme}, the {@code CertificateManager} keeps each name's {@code Renewal} in step with the state
 * directory, the peers and the listeners. On {@code millrace-acme-client}, {@code AcmeClient} talks to the CA.
 */
package io.millrace.proxy.feature.acme;
