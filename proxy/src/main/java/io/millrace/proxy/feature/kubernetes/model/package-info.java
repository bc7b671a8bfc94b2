/** What the translations of Ingresses and Gateways share. They read {@code Inputs} and return {@code Contribution}s, without I/O. */
package io.millrace.proxy.feature.kubernetes.model;
