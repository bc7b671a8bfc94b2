package io.millrace.proxy.lab.site;

import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** One run: start a site, measure its base, run the events under traffic, let it settle, and judge. */
final class SiteRun {
    private static final Duration SETTLING = Duration.ofSeconds(100);
    private static final Duration POLL = Duration.ofSeconds(1);
    static final Pattern BUG = Pattern.compile("LEAK|^\\tat |Exception in thread");

    private final Site site;
    private final History history = new History();
    private final List<User> users = new ArrayList<>();
    private final List<Visitors> visitors = new ArrayList<>();
    private final List<String> findings = new CopyOnWriteArrayList<>();
    private volatile boolean browsing;

    private SiteRun(Site site) {
        this.site = site;
    }

    /** Errors: an {@link AssertionError} with the name, the findings and the events. The logs are then kept. */
    static void check(Path directory, String name, List<List<Event>> lanes) throws Exception {
        try (Site site = new Site()) {
            SiteRun run = new SiteRun(site);
            try {
                site.start(Files.createDirectory(directory.resolve(name)));
                run.run(lanes, new SplittableRandom(name.hashCode()));
            } catch (Exception | AssertionError e) {
                run.findings.add("the run ended early: " + e);
            }
            run.judge(name);
        }
    }

    private void run(List<List<Event>> lanes, SplittableRandom random) throws Exception {
        await("the site starts well", this::troubles);
        // One node after the other, so that the two do not place the same new session at once.
        for (SiteNode node : site.nodes) {
            for (String name : new TreeSet<>(User.PROTOCOLS.keySet())) {
                for (Service service : Service.values()) {
                    users.add(new User(site, history, name, node, service, random.split()));
                }
            }
            withTraffic(this::awaitServed);
        }
        Resources base = idleResources().stream().reduce(Resources::max).orElseThrow();
        site.nodes.forEach(node -> visitors.add(new Visitors(site, history, node, random.split())));
        withTraffic(() -> {
            long startMillis = history.nowMillis();
            join(lanes.stream()
                    .map(lane -> site.threads.start(() -> runLane(lane, startMillis)))
                    .toList());
            await("no problem remains", this::troubles);
            for (SiteNode node : site.nodes) {
                new Operator(site, history).sendForgedToken(node);
            }
            awaitServed();
        });
        await(
                "resources are back at " + base,
                () -> idleResources().stream()
                        .filter(now -> !now.isBackAt(base))
                        .toList());
        await("no forwarded connection remains", this::forwardedConnections);
        // Netty reports a collected buffer at a later allocation.
        withTraffic(this::awaitServed);
    }

    private Void runLane(List<Event> lane, long startMillis) throws Exception {
        for (Event event : lane) {
            long dueMillis = startMillis + event.startMillis();
            Pace.pause(Duration.ofMillis(dueMillis - history.nowMillis()));
            new Operator(site, history).run(event.lateBy(history.nowMillis() - dueMillis));
        }
        return null;
    }

    private void withTraffic(History.Step step) throws Exception {
        browsing = true;
        List<Future<Void>> running = new ArrayList<>();
        running.add(site.threads.start(() -> site.ingresses().change(() -> browsing)));
        users.forEach(user -> running.add(site.threads.start(() -> user.browse(() -> browsing))));
        visitors.forEach(each -> running.add(site.threads.start(() -> each.arrive(() -> browsing))));
        site.nodes.forEach(node -> running.add(site.threads.start(() -> watchStatus(node))));
        site.nodes.forEach(node ->
                running.add(site.threads.start(() -> site.forwarded().use(node.forwardedAddress(), () -> browsing))));
        try {
            step.run();
        } finally {
            browsing = false;
            join(running);
        }
    }

    private void join(List<Future<Void>> running) throws InterruptedException {
        for (Future<Void> each : running) {
            try {
                each.get();
            } catch (ExecutionException e) {
                findings.add(e.getCause().toString());
            }
        }
    }

    private Void watchStatus(SiteNode node) {
        while (browsing) {
            String problems;
            try {
                problems = node.problems().stream()
                        .filter(text -> text.startsWith("critical") || text.startsWith("warning"))
                        .filter(text -> !text.contains("discovery is not current"))
                        .collect(Collectors.joining("; "));
            } catch (IOException down) {
                problems = "no status";
            }
            history.statuses.add(new History.Status(node.name, history.nowMillis(), problems));
            Pace.pause(POLL);
        }
        return null;
    }

    /** Waits until every user has had a response, and the nodes agree on each session of their table. */
    private void awaitServed() throws Exception {
        long fromMillis = history.nowMillis();
        await("every user is served", () -> {
            Map<List<Object>, Call> last = new HashMap<>();
            history.calls.stream()
                    .filter(call -> call.startMillis() >= fromMillis && !call.failed())
                    .filter(call -> User.PROTOCOLS.containsKey(call.user()))
                    .forEach(call -> last.put(List.of(call.user(), call.node(), call.service()), call));
            long sessions = last.values().stream()
                    .filter(call -> call.service() == Service.ACCOUNT)
                    .map(call -> call.user() + call.detail())
                    .distinct()
                    .count();
            return last.size() == users.size() && sessions == User.PROTOCOLS.size()
                    ? List.of()
                    : List.of(last.size() + " of " + users.size() + " served, " + sessions + " sessions");
        });
    }

    private List<String> troubles() throws IOException {
        List<String> troubles = new ArrayList<>();
        Set<List<String>> certificates = new HashSet<>();
        for (SiteNode node : site.nodes) {
            new Excuses(history).mustEnd(node.problems()).forEach(problem -> troubles.add(node.name + ": " + problem));
            certificates.add(node.get("/certificates").findValuesAsString("fingerprint"));
            String pool = node.get("/pools/cart").toString();
            Backend.ALL.stream()
                    .filter(name -> !pool.contains(Backend.host(name) + ":" + Backend.PORT))
                    .forEach(name -> troubles.add(node.name + " lacks " + name));
            if (node.runningProcesses() != 1) {
                troubles.add(node.name + " has " + node.runningProcesses() + " processes");
            }
        }
        if (certificates.size() != 1 || certificates.contains(List.of())) {
            troubles.add("the nodes do not share a certificate: " + certificates);
        }
        return troubles;
    }

    private List<JsonNode> forwardedConnections() throws IOException {
        List<JsonNode> services = new ArrayList<>();
        for (SiteNode node : site.nodes) {
            services.add(node.get("/status").requiredAt("/forwarding/services/0"));
        }
        services.removeIf(service -> service.required("connections").asInt() == 0);
        return services;
    }

    private List<Resources> idleResources() throws IOException, InterruptedException {
        for (String backend : Backend.ALL) {
            site.outages.closeConnections(backend);
        }
        List<Resources> resources = new ArrayList<>();
        for (SiteNode node : site.nodes) {
            resources.add(Resources.of(node));
        }
        return resources;
    }

    private void await(String what, Callable<List<?>> obstacles) throws Exception {
        long deadlineMillis = history.nowMillis() + SETTLING.toMillis();
        for (List<?> left = obstacles.call(); !left.isEmpty(); left = obstacles.call()) {
            if (history.nowMillis() > deadlineMillis) {
                throw new AssertionError("expected that " + what + ", but: " + left);
            }
            Pace.pause(POLL);
        }
    }

    private void judge(String name) throws IOException {
        findings.addAll(Judge.findings(history));
        for (SiteNode node : site.nodes) {
            Files.readAllLines(node.log).stream()
                    .filter(BUG.asPredicate())
                    .findFirst()
                    .ifPresent(line -> findings.add("the log of " + node.name + " shows a bug: " + line));
        }
        String summary = "site %s: %d s, %d events, %d requests, %d failed, %d findings"
                .formatted(
                        name,
                        history.nowMillis() / 1000,
                        history.periods.stream()
                                .filter(period -> period.kind() != Kind.DOWN)
                                .count(),
                        history.calls.size(),
                        history.calls.stream().filter(Call::failed).count(),
                        findings.size());
        OwnNetwork.report(summary);
        if (!findings.isEmpty()) {
            throw new AssertionError(String.join(
                    "\n", summary, String.join("\n", findings), history.describe(), "logs: " + keepLogs(name)));
        }
    }

    private Path keepLogs(String name) throws IOException {
        Path kept = Files.createDirectories(Path.of("target", "site-test", name));
        Files.write(
                kept.resolve("requests.log"),
                history.calls.stream().map(Call::toString).toList());
        Files.write(
                kept.resolve("problems.log"),
                history.statuses.stream().map(History.Status::toString).toList());
        for (SiteNode node : site.nodes) {
            Files.write(kept.resolve(node.name + ".log"), Files.readAllBytes(node.log));
            Path accessLog = node.disk.path().resolve("access.log");
            if (Files.exists(accessLog)) {
                Files.write(kept.resolve(node.name + "-access.log"), Files.readAllBytes(accessLog));
            }
        }
        return kept.toAbsolutePath();
    }
}
