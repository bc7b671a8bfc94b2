package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import io.millrace.proxy.Millrace;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * No index, suffix, fallback or compressed copy gives a client a file that a direct request would deny.
 *
 * <p>Whenever a visitor of a {@link RandomSite} gets a file, it also requests that file by its own path. A denial must
 * then be one of the exceptions in the manual. {@code -Dmillrace.test.seeds=N} runs more sites.
 */
@ExtendWith(CleanState.class)
final class GuardedFilesPropertyIT {
    private static final int VISITORS = 3;

    /** Random routes often overlap. */
    private static final String ROUTE_WARNINGS = "lb.yaml:.*listeners.routes";

    /** How a request has led to a file. */
    private enum Way {
        SUFFIX,
        INDEX_OR_FALLBACK,
        /** The client got a compressed copy of it. */
        COPY,
        /** It is a copy, chosen by Accept-Encoding. */
        NEGOTIATION
    }

    private record MembersOnly(String name) implements FilterFactory {
        @Override
        public HttpFilter create(PluginContext context) {
            return request -> request.headers().all("Cookie").contains("role=member")
                    ? FilterResult.proceed()
                    : FilterResult.respond(403);
        }
    }

    @TempDir
    private Path scratch;

    private final Set<Way> served = EnumSet.noneOf(Way.class);

    @Test
    @ExpectedLog(ROUTE_WARNINGS)
    void holdsOnAFewSites() throws Exception {
        assertHolds(4);
    }

    @Test
    @Tag("traffic")
    @Timeout(1800)
    @ExpectedLog(ROUTE_WARNINGS)
    void holdsOnManySites() throws Exception {
        assertHolds(Integer.getInteger("millrace.test.seeds", 200));
    }

    private void assertHolds(int seeds) throws Exception {
        try (RecordingBackend sso = RecordingBackend.start(BackendScript.http(request -> authorize(request)))) {
            for (int seed = 0; seed < seeds; seed++) {
                // The first values of Random are alike for neighbouring seeds.
                Random random = new Random(new SplittableRandom(seed).nextLong());
                RandomSite site = new RandomSite(random);
                assertThat(visit(site, random, sso.address()))
                        .as("seed %d: %s", seed, site.listener())
                        .isEmpty();
            }
        }
        assertThat(served).containsExactly(Way.values());
    }

    /** The service of {@code auth.forward} admits the role in its path. As the pool of {@code else}, it has no pages. */
    private static String authorize(WireRequest request) {
        String role = request.target().substring(1);
        int status = !List.of("member", "admin").contains(role)
                ? 404
                : request.fields().all("Cookie").contains("role=" + role) ? 200 : 403;
        return "HTTP/1.1 " + status + " Decided\r\nContent-Length: 0\r\n\r\n";
    }

    private List<String> visit(RandomSite site, Random random, String sso) throws IOException {
        Path directory = Files.createTempDirectory(scratch, "site");
        site.write(directory);
        RandomVisitor.writeAccounts(directory);
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                node: { workers: 1, shutdown-grace: 0s }
                listeners: %s
                pools: [ { name: sso, health-check: off, endpoints: [ "%s" ] } ]
                """.formatted(site.listener(), sso));
        List<String> leaks = new ArrayList<>();
        try (Millrace node =
                Millrace.builder().filter(new MembersOnly("members")).file(file).start()) {
            for (int i = 0; i < VISITORS; i++) {
                try (RandomVisitor visitor = new RandomVisitor(random, node.address("web"))) {
                    for (String path : site.paths) {
                        leaks.addAll(leaks(site, visitor, path, path));
                        leaks.addAll(leaks(site, visitor, path, visitor.respell(path)));
                    }
                }
            }
        }
        return leaks;
    }

    /** Requests {@code path} in the spelling {@code sent}. */
    private List<String> leaks(RandomSite site, RandomVisitor visitor, String path, String sent) throws IOException {
        WireResponse response = visitor.get(sent);
        String file = response.text();
        assertThat(response.status()).as("%s on %s", sent, site.listener()).isLessThan(500);
        if (!site.files.contains(file)) {
            return List.of();
        }
        String original = RandomSite.original(file);
        boolean negotiated = !response.fields().all("Content-Encoding").isEmpty();
        String found = negotiated ? original : file;
        Way way = found.equals(path)
                ? Way.COPY
                : mayBePage(routeOf(site, response), path, found) ? Way.INDEX_OR_FALLBACK : Way.SUFFIX;
        List<String> leaks = new ArrayList<>();
        for (String own : file.equals(original) ? List.of(file) : List.of(file, original)) {
            Way ownWay = negotiated && own.equals(file) ? Way.NEGOTIATION : way;
            if (!own.equals(path)) {
                served.add(ownWay);
                if (isDenied(site, visitor, own, ownWay, path)) {
                    leaks.add("%s gets %s from route %s by %s, but %s is denied; %s"
                            .formatted(
                                    sent, file, response.fields().one(RandomSite.ROUTE_HEADER), ownWay, own, visitor));
                }
            }
        }
        return List.copyOf(leaks);
    }

    /** The response does not show whether a suffix has led to such a file, so the rules for pages apply. */
    private static boolean mayBePage(RandomSite.Rule route, String path, String file) {
        boolean inAnotherDirectory = !file.startsWith(path) || file.indexOf('/', path.length() - 1) >= 0;
        return inAnotherDirectory || (route.yaml().contains("fallback") && file.contains("/index.html"));
    }

    /** Whether the visitor's direct requests for {@code own} meet a guard that must also hold for {@code path}. */
    private static boolean isDenied(RandomSite site, RandomVisitor visitor, String own, Way way, String path)
            throws IOException {
        boolean denied = false;
        for (String spelling : own.contains("@") ? List.of(own, own.replace("@", "%40")) : List.of(own)) {
            WireResponse direct = visitor.get(spelling);
            if (direct.status() == 200) {
                return false;
            }
            if (direct.status() == 401
                    || direct.status() == 403
                    || direct.text().startsWith("denied")) {
                RandomSite.Rule guard = routeOf(site, direct);
                boolean byListener = direct.status() == 401 && !guard.yaml().contains("auth:");
                boolean hidesOnlyTheName = (way == Way.INDEX_OR_FALLBACK || way == Way.NEGOTIATION)
                        && (direct.status() == 404 || byListener);
                denied |= !hidesOnlyTheName && !guard.paths().test(path);
            }
        }
        return denied;
    }

    private static RandomSite.Rule routeOf(RandomSite site, WireResponse response) {
        return site.routes.get(Integer.parseInt(response.fields().one(RandomSite.ROUTE_HEADER)));
    }
}
