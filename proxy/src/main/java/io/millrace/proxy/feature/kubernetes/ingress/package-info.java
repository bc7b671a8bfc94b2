/** Translates Ingresses and their ingress-nginx annotations, without I/O. The entry is {@code IngressTranslator}. */
package io.millrace.proxy.feature.kubernetes.ingress;
