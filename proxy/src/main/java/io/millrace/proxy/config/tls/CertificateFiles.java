package io.millrace.proxy.config.tls;

import io.millrace.proxy.config.value.FileRef;

/**
 * One certificate with its private key, in PEM or PKCS#12.
 *
 * @param chain the certificate and its issuers, in any order
 * @param key the private key; may be the same file
 * @param passwordFile whose first line opens the key; null for a key that is not encrypted
 * @param ocsp the authority's word that the certificate is still good, in DER; null for none
 */
public record CertificateFiles(FileRef chain, FileRef key, FileRef passwordFile, FileRef ocsp) {}
