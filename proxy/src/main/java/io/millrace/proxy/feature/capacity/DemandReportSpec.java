package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.AlarmSpec;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.CaFileType;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.config.value.SecretHeaders;
import io.millrace.proxy.feature.gtm.GtmSpec;
import java.net.URI;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code demand-report}. */
@NullMarked
final class DemandReportSpec {
    private static final int MAX_URLS = 16;

    private static final Key<String> ADDRESS_POOL = Key.required(
            "address-pool", Scalars.name("an address pool"), "The DNS address pool whose addresses lead to this node");
    private static final Key<List<Located<String>>> POOLS = Key.optional(
            "pools",
            ListType.of("pools", Scalars.name("a pool"), 1, ConfigSpec.MAX_POOLS),
            "all",
            "The pools whose load is added up");
    private static final Key<List<Located<URI>>> TO = Key.optional(
            "to",
            new ListType<>("URLs", AlarmSpec.address("an admin API"), 1, MAX_URLS, true),
            "this node and its cluster",
            "Admin URLs of further traffic managers, such as https://192.0.2.53:9900");
    private static final Key<SecretHeaders> TOKEN_FILE = Key.optional(
            "token-file",
            new SecretFileType<>(DemandReportSpec::authorization),
            "none",
            "File with the admin token for these URLs, alone or after its name");
    private static final Key<List<Certificate>> CA_FILE = Key.optional(
            "ca-file", CaFileType.INSTANCE, "the system's CAs", "PEM file with the CA certificates of these URLs");

    static final Key<Values> DEMAND_REPORT = Key.optional(
            "demand-report",
            new Section(List.of(ADDRESS_POOL, POOLS, TO, TOKEN_FILE, CA_FILE)),
            "none",
            "Report this node's load as the demand of a DNS address pool");

    private DemandReportSpec() {}

    private static SecretHeaders authorization(String text) {
        String token = text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .map(line -> line.replaceFirst("^.*\\s", ""))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("no token (expected: a token, alone or after its name)"));
        return SecretHeaders.ofFile("Authorization: Bearer " + token);
    }

    static void check(Values root, Reading reading) {
        Values report = root.of(DEMAND_REPORT);
        if (report == null) {
            return;
        }
        List<String> known = ConfigSpec.poolNames(root);
        CrossChecks.present(report.items(POOLS)).stream()
                .filter(pool -> !known.contains(pool.value()))
                .forEach(pool -> reading.refuse(pool.spot(), Refused.unknown("pool", known), pool.value()));
        for (Located<URI> url : CrossChecks.present(report.items(TO))) {
            if (url.value().getRawQuery() != null) {
                reading.refuse(
                        url.spot(),
                        "URL with a query (expected: http://HOST:PORT or https://HOST:PORT, with or without a path prefix)");
            }
        }
        if (!report.says(TO) && !root.says(ConfigSpec.CLUSTER) && reading.clean()) {
            checkOwnAddressPool(root, report.located(ADDRESS_POOL), reading);
        }
    }

    private static void checkOwnAddressPool(Values root, Located<String> name, Reading reading) {
        GtmSpec.Parsed gtm = root.of(GtmSpec.GTM);
        if (gtm == null) {
            reading.refuse(
                    name.spot(), "no traffic manager gets this report (expected: the key to, a cluster, or gtm)");
            return;
        }
        List<String> known = gtm.pools().stream().map(pool -> pool.name()).toList();
        if (!known.contains(name.value())) {
            reading.refuse(name.spot(), Refused.unknown("address pool", known), name.value());
        }
    }

    static @Nullable DemandReportConfig build(Values root) {
        Values report = root.of(DEMAND_REPORT);
        if (report == null) {
            return null;
        }
        Set<String> pools = report.items(POOLS).stream().map(Located::value).collect(Collectors.toUnmodifiableSet());
        return new DemandReportConfig(
                report.of(ADDRESS_POOL),
                pools,
                report.items(TO).stream().map(Located::value).toList(),
                Objects.requireNonNullElse(report.of(TOKEN_FILE), SecretHeaders.NONE),
                Objects.requireNonNullElse(report.of(CA_FILE), List.of()));
    }
}
