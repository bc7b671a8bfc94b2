package io.millrace.proxy.feature.acme;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.Sha256;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.net.tls.ManagedCertificates;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.tls.keys.Identity;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One certificate of the listeners. */
@NullMarked
record CertificateReport(
        @JsonPropertyDescription("The name of an ACME certificate, or the path of a file")
        String name,

        @JsonPropertyDescription("acme or file") String source,
        List<String> listeners,

        @JsonPropertyDescription("Missing while there is no certificate") @Nullable
        Instant expires,

        @JsonPropertyDescription("SHA-256 in hexadecimal; missing while there is no certificate") @Nullable
        String fingerprint,

        @JsonPropertyDescription("The next order, or a time in the past while one is due; missing for a file") @Nullable
        Instant renewal,

        @JsonPropertyDescription("Whether the CA has suggested that time")
        boolean renewalByAri,

        @JsonPropertyDescription("Failed orders since the last success; 1 while a changed file cannot be used")
        int failures,

        @JsonPropertyDescription("Why the last order failed, or a changed file cannot be used; may be missing")
        @Nullable
        String error,

        @JsonPropertyDescription("The node that ordered it; may be missing") @Nullable
        String orderedBy,

        @JsonPropertyDescription(
                "ok, pending (no certificate yet), failing (orders keep failing, or a file is unusable) or expired")
        String state) {
    static final String FILE = "file";
    static final String OK = "ok";
    static final String PENDING = "pending";
    static final String FAILING = "failing";
    static final String EXPIRED = "expired";

    /** All certificates of a node's listeners. */
    record CertificateList(List<CertificateReport> certificates) {}

    static List<CertificateReport> ofFiles(NodeContext node, Instant now) {
        ManagedCertificates certificates = node.certificates();
        Map<@Nullable Path, String> errors = new HashMap<>();
        node.unusableFiles().forEach(unusable -> errors.put(unusable.file(), unusable.error()));
        Map<String, Identity> byFile = new TreeMap<>();
        certificates.listeners().values().forEach(tls -> byFile.putAll(tls.fileCertificates()));
        Map<String, List<String>> users =
                users(certificates, tls -> tls.fileCertificates().keySet());
        List<CertificateReport> reports = new ArrayList<>();
        byFile.forEach((file, identity) -> {
            Instant expires = identity.validity().end();
            String error = errorOf(identity.files(), errors);
            String state = error == null ? OK : FAILING;
            reports.add(new CertificateReport(
                    file,
                    FILE,
                    users.getOrDefault(file, List.of()),
                    expires,
                    Sha256.hex(identity.encodedLeaf()),
                    null,
                    false,
                    error == null ? 0 : 1,
                    error,
                    null,
                    expires.isAfter(now) ? state : EXPIRED));
        });
        return reports;
    }

    private static @Nullable String errorOf(CertificateFiles files, Map<@Nullable Path, String> errors) {
        return Stream.of(files.chain(), files.key(), files.ocsp())
                .filter(Objects::nonNull)
                .map(file -> errors.get(file.path()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Whether it needs a problem of its own. The core lists an unusable file. */
    boolean troubled() {
        return state.equals(EXPIRED) || (!state.equals(OK) && !source.equals(FILE));
    }

    static List<CertificateReport> ofAcme(List<Renewal> renewals, ManagedCertificates certificates, Instant now) {
        Map<String, List<String>> users = users(certificates, ServerTls::managedNames);
        return renewals.stream()
                .sorted(Comparator.comparing(Renewal::name))
                .map(each -> of(
                        each, certificates.certificate(each.name()), users.getOrDefault(each.name(), List.of()), now))
                .toList();
    }

    /** @param served may still be one of the CA that was configured before */
    private static CertificateReport of(
            Renewal renewal, @Nullable X509Certificate served, List<String> listeners, Instant now) {
        long nowMillis = now.toEpochMilli();
        Issued issued = renewal.certificate();
        Instant expires = served == null ? null : served.getNotAfter().toInstant();
        String state = renewal.troubled(nowMillis) ? FAILING : served == null ? PENDING : OK;
        long dueMillis = renewal.backoff().open() ? nowMillis : renewal.dueMillis(nowMillis);
        return new CertificateReport(
                renewal.name(),
                "acme",
                listeners,
                expires,
                served == null ? null : issued == null ? AcmeKeys.fingerprint(served) : issued.fingerprint(),
                dueMillis == 0 ? now : Instant.ofEpochMilli(dueMillis),
                renewal.schedule().byAri(),
                renewal.backoff().failures(),
                renewal.backoff().error(),
                issued == null ? null : issued.orderedBy(),
                expires != null && !expires.isAfter(now) ? EXPIRED : state);
    }

    private static Map<String, List<String>> users(
            ManagedCertificates certificates, Function<ServerTls, Collection<String>> uses) {
        Map<String, List<String>> users = new HashMap<>();
        new TreeMap<>(certificates.listeners())
                .forEach((listener, tls) -> uses.apply(tls)
                        .forEach(name -> users.computeIfAbsent(name, unused -> new ArrayList<>())
                                .add(listener)));
        return users;
    }
}
