package io.millrace.proxy.config;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import java.util.List;

/**
 * The files of certificates that a configuration names, as far as it can be understood.
 *
 * <p>Why: whoever mends a configuration that cannot be used is told at once what is wrong with its files as well.
 */
public record NamedFiles(List<CertificateFiles> certificates, List<Authorities> authorities) {

    static final NamedFiles NONE = new NamedFiles(List.of(), List.of());

    public NamedFiles {
        certificates = List.copyOf(certificates);
        authorities = List.copyOf(authorities);
    }

    /**
     * Whose certificates are to be believed.
     *
     * @param crlOrNull lists of those that were revoked
     */
    public record Authorities(FileRef ca, FileRef crlOrNull) {}
}
