package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.MaterialException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The order of a listener's certificates. nginx chooses one by {@code server_name}. Millrace takes an exact name in a
 * certificate before a wildcard, then ECDSA before RSA, then the first in the list.
 */
@NullMarked
final class CertificateOrder {

    private static final int MAX_FILE_BYTES = 1 << 20;

    private record Content(Set<String> names, boolean ecdsa) {}

    /** The default server comes first. */
    private final Map<NginxScope, List<Mapping>> byServer;

    private final Translation out;
    private final Map<Mapping, Content> contents = new HashMap<>();
    private final Map<String, List<Mapping>> byName = new LinkedHashMap<>();

    CertificateOrder(Map<NginxScope, List<Mapping>> byServer, Translation out) {
        this.byServer = byServer;
        this.out = out;
    }

    /** The certificates, so that each host keeps its own. A host for which no order does that gets a "To do". */
    List<Mapping> list(Mapping tls) {
        List<Mapping> written = byServer.values().stream()
                .flatMap(List::stream)
                .distinct()
                .collect(Collectors.toCollection(ArrayList::new));
        if (byServer.values().stream().filter(own -> !own.isEmpty()).distinct().count() < 2 || !readAll(written)) {
            return written;
        }
        Map<String, NginxScope> owners = owners();
        List<Mapping> ordered = ordered(written, owners);

        owners.forEach((host, server) -> {
            Mapping served = candidates(host).stream()
                    .min(Comparator.comparingInt(ordered::indexOf))
                    .orElse(ordered.get(0));
            if (!of(server).contains(served)) {
                out.needsAction(
                        line(server),
                        tls,
                        host + " gets " + file(served) + ", while valid, in place of "
                                + file(of(server).get(0))
                                + ", because the names in the certificates decide; remove or reissue one");
            }
        });
        NginxScope first = byServer.keySet().iterator().next();
        if (!of(first).isEmpty() && !of(first).contains(ordered.get(0))) {
            out.differs(
                    line(first),
                    tls,
                    "a client that asks for no name or an unknown one gets " + file(ordered.get(0))
                            + ", because this certificate also names another server's host");
        }
        return ordered;
    }

    /** Keeps the written order, but puts a host's own certificate before the others that would serve it. */
    private List<Mapping> ordered(List<Mapping> written, Map<String, NginxScope> owners) {
        Map<Mapping, Set<Mapping>> before = new HashMap<>();
        owners.forEach((host, server) -> {
            List<Mapping> candidates = candidates(host);
            candidates.stream()
                    .filter(of(server)::contains)
                    .findFirst()
                    .ifPresent(own -> candidates.stream()
                            .filter(other -> !of(server).contains(other))
                            .forEach(other -> before.computeIfAbsent(other, key -> new HashSet<>())
                                    .add(own)));
        });
        Set<Mapping> left = new LinkedHashSet<>(written);
        List<Mapping> ordered = new ArrayList<>();
        while (!left.isEmpty()) {
            // In a cycle, some host loses its certificate whichever comes first.
            Mapping next = left.stream()
                    .filter(each -> before.getOrDefault(each, Set.of()).stream().noneMatch(left::contains))
                    .findFirst()
                    .orElse(left.iterator().next());
            left.remove(next);
            ordered.add(next);
        }
        return ordered;
    }

    /** The certificates among which only the order decides for a host. */
    private List<Mapping> candidates(String host) {
        List<Mapping> fitting =
                byName.getOrDefault(host, byName.getOrDefault(host.replaceFirst("^[^.]+", "*"), List.of()));
        List<Mapping> ecdsa = fitting.stream()
                .filter(each -> Objects.requireNonNull(contents.get(each)).ecdsa())
                .toList();
        return ecdsa.isEmpty() ? fitting : ecdsa;
    }

    /** The server for each name of a server or certificate that a {@code server_name} matches. */
    private Map<String, NginxScope> owners() {
        List<NginxScope> servers = List.copyOf(byServer.keySet());
        List<ServerNameOrder.Named> order = ServerNameOrder.of(servers, out);
        List<String> ofDefault = ServerNameOrder.names(servers.get(0));
        Map<String, NginxScope> owners = new LinkedHashMap<>();
        Stream.concat(
                        servers.stream()
                                .flatMap(server -> ServerNameOrder.names(server).stream())
                                // Clients can reach a wildcard only where a certificate covers it.
                                .filter(name -> !name.startsWith("*")
                                        && name.contains(".")
                                        && name.matches(ServerNameOrder.NAME_FORM)),
                        byName.keySet().stream())
                .distinct()
                .forEach(host -> order.stream()
                        .filter(named -> named.hosts().accepts(host))
                        .map(ServerNameOrder.Named::server)
                        .findFirst()
                        .or(() -> servers.stream()
                                .limit(1)
                                .filter(first -> TextPattern.names(ofDefault).accepts(host))
                                .findFirst())
                        .filter(server -> !of(server).isEmpty())
                        .ifPresent(server -> owners.put(host, server)));
        return owners;
    }

    private boolean readAll(List<Mapping> certificates) {
        for (Mapping certificate : certificates) {
            Content content = read(file(certificate));
            if (content != null) {
                contents.put(certificate, content);
                content.names()
                        .forEach(name -> byName.computeIfAbsent(name, key -> new ArrayList<>())
                                .add(certificate));
            }
        }
        byServer.forEach((server, own) -> {
            if (!contents.keySet().containsAll(own)) {
                out.needsAction(
                        line(server),
                        "its file is not readable here, and the names in the certificates decide which one"
                                + " a host gets; import where all are readable, or check each server_name");
            }
        });
        return contents.size() == certificates.size();
    }

    private static @Nullable Content read(String file) {
        try {
            if (!Files.isRegularFile(Path.of(file))) {
                return null;
            }
            try (InputStream in = Files.newInputStream(Path.of(file))) {
                X509Certificate leaf =
                        Chain.certificates(in.readNBytes(MAX_FILE_BYTES)).get(0);
                return new Content(
                        Chain.names(leaf), leaf.getPublicKey().getAlgorithm().equals("EC"));
            }
        } catch (IOException | InvalidPathException | MaterialException unreadable) {
            return null;
        }
    }

    private List<Mapping> of(NginxScope server) {
        return byServer.getOrDefault(server, List.of());
    }

    private static Directive line(NginxScope server) {
        return server.all("ssl_certificate").get(0);
    }

    private static String file(Mapping certificate) {
        return String.valueOf(certificate.get("certificate"));
    }
}
