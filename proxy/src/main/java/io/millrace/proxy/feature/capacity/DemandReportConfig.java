package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.SecretHeaders;
import java.net.URI;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code demand-report} section.
 *
 * @param pools whose load is added up; empty for all
 * @param to the admin URLs of traffic managers outside this node's cluster
 * @param headers the {@code Authorization} header, if a token is configured
 * @param trusted CA certificates; empty for those of the system
 */
@NullMarked
public record DemandReportConfig(
        String addressPool, Set<String> pools, List<URI> to, SecretHeaders headers, List<Certificate> trusted) {}
