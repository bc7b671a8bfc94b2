package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys that accompany {@code certificate} in listeners, pools, {@code admin} and {@code cluster}. */
@NullMarked
final class CertificateKeys {
    static final Key<FileRef> KEY = Key.optional(
            "key",
            new FileType().unread(),
            "the certificate file",
            "Private key, as PEM (PKCS#8, PKCS#1 or SEC1) or PKCS#12. Only the user that runs Millrace should be"
                    + " able to read it");
    static final Key<FileRef> PASSWORD_FILE = Key.optional(
            "password-file",
            new FileType().unread(),
            "none",
            "File whose first line is the password of the key or PKCS#12 file");

    private CertificateKeys() {}

    /** Whether the section names a certificate, and its key if any, by valid file names. */
    static boolean complete(Values section, Key<FileRef> certificate) {
        return section.of(certificate) != null && (section.of(KEY) != null || !section.says(KEY));
    }

    static CertificateFiles files(Values section, Key<FileRef> certificate, @Nullable FileRef ocsp) {
        FileRef key = section.of(section.says(KEY) ? KEY : certificate);
        return new CertificateFiles(section.of(certificate), key, section.of(PASSWORD_FILE), ocsp);
    }
}
