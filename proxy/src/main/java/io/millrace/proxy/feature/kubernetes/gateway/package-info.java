/** Translates the objects of the Gateway API. {@code GatewayTranslation} is the entry; nothing here does I/O. */
package io.millrace.proxy.feature.kubernetes.gateway;
