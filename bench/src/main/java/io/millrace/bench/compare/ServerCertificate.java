package io.millrace.bench.compare;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** The certificate that every contender shows: ECDSA P-256, signed by itself, made anew for each comparison. */
final class ServerCertificate {
    private ServerCertificate() {}

    /** Writes {@code server.pem}, {@code server.key} and, as HAProxy wants it, both in {@code server-both.pem}. */
    static void write(Path folder) {
        X509Bundle bundle = newBundle("bench");
        try {
            Files.writeString(folder.resolve("server.pem"), bundle.getCertificatePEM());
            writeSecret(folder.resolve("server.key"), bundle.getPrivateKeyPEM());
            writeSecret(folder.resolve("server-both.pem"), bundle.getCertificatePEM() + bundle.getPrivateKeyPEM());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates {@code directory} with a file {@code HOST.pem} for each host, which holds its certificate and key. */
    static void writeEach(Path directory, List<String> hosts) {
        try {
            Files.createDirectory(directory);
            for (String host : hosts) {
                X509Bundle bundle = newBundle(host);
                writeSecret(directory.resolve(host + ".pem"), bundle.getCertificatePEM() + bundle.getPrivateKeyPEM());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static X509Bundle newBundle(String host) {
        try {
            return new CertificateBuilder()
                    .ecp256()
                    .subject("CN=" + host)
                    .addSanDnsName(host)
                    .setIsCertificateAuthority(true)
                    .buildSelfSigned();
        } catch (Exception e) {
            throw new IllegalStateException("no certificate could be made", e);
        }
    }

    private static void writeSecret(Path file, String text) throws IOException {
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(file, text);
    }
}
