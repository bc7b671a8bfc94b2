package io.millrace.proxy.backend.simulation;

import io.millrace.proxy.backend.simulation.Backend.Fault;
import io.millrace.proxy.backend.simulation.Backend.Model;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.StringJoiner;

/** A site with its traffic and its fault, drawn from a seed. Two worlds of one seed get the same arrivals. */
final class World {
    enum Extent {
        NONE,
        PEAK,
        ENDPOINT,
        ZONE,
        ALL
    }

    private static final int MAX_RATE = 2_000;
    /** Bounds the run time. It leaves out only slow services at high rates. */
    private static final int MAX_REQUESTS = 300_000;

    final Site site;
    final Extent extent;
    final Fault fault;
    final Model model;
    final Score score;
    /** The mean service time. */
    final double service;

    final double patience;
    /** The workers of an average primary endpoint. */
    final int workers;

    final double faultAt;
    final double returnAt;
    final double endAt;
    double rate;

    private final SplittableRandom random;
    private final StringJoiner description = new StringJoiner(", ");
    private final Map<Clients, Double> rates = new LinkedHashMap<>();
    private final boolean sticky;

    World(long seed) {
        random = new SplittableRandom(seed);
        site = new Site(random.nextLong(), random.nextInt(1, 4));
        extent = oneOf(
                Extent.NONE,
                Extent.NONE,
                Extent.PEAK,
                Extent.PEAK,
                Extent.ENDPOINT,
                Extent.ZONE,
                Extent.ZONE,
                Extent.ALL);
        fault = extent == Extent.NONE || extent == Extent.PEAK
                ? Fault.NONE
                : chance(0.15) ? Fault.SLOW : oneOf(Arrays.copyOfRange(Fault.values(), 1, Fault.values().length));
        model = chance(0.3) ? Model.QUEUE : oneOf(Model.values());
        service = between(0.002, 20);
        patience = chance(0.15) ? Double.POSITIVE_INFINITY : Math.max(1, 3 * service) * between(1, 20);
        faultAt = Math.max(30, 10 * service);
        returnAt = faultAt + Math.max(60, 30 * service);
        endAt = 2 * returnAt - faultAt;
        score = new Score(site.time, faultAt, returnAt, Math.max(20, 10 * service));
        sticky = chance(0.25);

        boolean backup = chance(0.6);
        int zones;
        int endpoints;
        int needed;
        double load;
        double peak;
        do {
            zones = chance(0.6) ? 1 : random.nextInt(2, backup ? 3 : 4);
            endpoints = (int) between(1, 21);
            needed = (int) between(1, 65);
            load = random.nextDouble(0.05, 0.8);
            peak = extent == Extent.PEAK ? between(1.1, 6) / load : 1;
            rate = load * zones * endpoints * needed / service;
        } while (rate < 1 || rate * peak > Math.min(MAX_RATE, MAX_REQUESTS / endAt));
        workers = chance(0.25) ? 100 * needed : needed;
        describe(
                "seed %d: %s %s; %d nodes, %dx%d %s of %d",
                seed, extent, fault, site.nodeCount, zones, endpoints, model, workers);
        describe("%.3f s, %.0f/s, load %.2f, patience %.1f", service, rate, load * needed / workers, patience);
        drawBackends(zones, endpoints, backup);
        drawClients();
        drawFault(peak);
    }

    private void drawBackends(int zones, int endpoints, boolean backup) {
        for (int zone = 0; zone < zones; zone++) {
            site.zone(endpoints, workers, false);
        }
        if (backup) {
            double size = chance(0.3) ? 1 : random.nextDouble(0.1, 1);
            int count = (int) Math.min(20, Math.ceil(size * zones * endpoints));
            site.zone(count, (int) Math.ceil(size * zones * endpoints * workers / count), true);
            describe("backup %.2f", size);
        }
        boolean checksQueue = feature(0.4, "checks queue");
        boolean cancels = feature(0.3, "cancels");
        double pause = feature(0.15, "pauses") ? between(0.1, 3) : 0;
        double inequality = between(1.01, 1.5);
        for (Backend backend : site.backends) {
            backend.model = model;
            backend.checksQueue = checksQueue;
            backend.finishesAbandoned = !cancels;
            backend.factor = between(1 / inequality, inequality);
            if (pause > 0) {
                site.time.every(random.nextDouble(10, 40), () -> backend.pause(pause));
            }
        }
    }

    private void drawClients() {
        Clients.Cost shape = feature(0.35, "heavy tail")
                ? each -> Math.min(20, Math.exp(each.nextGaussian() - 0.5))
                : each -> each.nextDouble(0.5, 1.5);
        double costly = feature(0.3, "costly kind") ? between(0.02, 0.3) : 0;
        double ratio = between(3, 30);
        double cheap = service / (1 - costly + costly * ratio);
        double writes = feature(0.1, "only writes") ? 1 : feature(0.5, "writes") ? 0.2 : 0;
        int paths = oneOf(1, 6, 6, 50, 1_000_000);
        describe("%d paths", paths);
        scored((1 - costly) * (1 - writes), each -> cheap * shape.applyAsDouble(each)).paths = paths;
        scored((1 - costly) * writes, each -> cheap * shape.applyAsDouble(each)).writes = true;
        scored(costly, each -> ratio * cheap * shape.applyAsDouble(each));
        if (feature(0.15, "streams")) {
            scored(0.05, each -> cheap).streamSeconds = between(2, 60);
        }
        if (feature(0.25, "closed loop")) {
            double think = between(0.1, 5);
            rates.forEach((clients, own) -> clients.users = 4 + (int) (own * (3 * service + think)));
        }
        if (feature(0.2, "long polls")) {
            double hold = between(1, 30);
            Clients polls = scored(between(0.02, 0.5), each -> Math.min(hold, hold * each.nextExponential()));
            polls.needsWorker = false;
            polls.patience += hold;
        }
        drawHabits();
    }

    private void drawHabits() {
        int retries = feature(0.2, "retries") ? 2 : 0;
        boolean credentials = feature(0.2, "credentials");
        boolean local = sticky && feature(1, "sticky") && feature(0.5, "local sessions");
        int[] homes = new int[sticky ? 5 * site.backends.size() + (int) (rate * between(0.5, 10)) : 0];
        Arrays.fill(homes, -1);
        for (Clients clients : rates.keySet()) {
            clients.retries = clients.writes ? 0 : retries;
            clients.credentials = credentials;
            clients.localSessions = local;
            clients.homes = homes;
        }
        if (feature(0.15, "abandoning clients")) {
            misbehaving(100).patience = between(0.1, 5);
        }
        if (feature(0.15, "provoked errors")) {
            misbehaving(0.002).status = oneOf(404, 500, 500, 502, 503);
        }
    }

    private Clients scored(double share, Clients.Cost cost) {
        Clients clients = site.clients(site.clients.size(), 0, cost);
        clients.patience = patience;
        clients.listener = score::add;
        rates.put(clients, share * rate);
        return clients;
    }

    /** Clients that no setting can serve. They use the others' paths or their own, and are not scored. */
    private Clients misbehaving(double seconds) {
        Clients clients = site.clients(oneOf(0, site.clients.size()), 0, each -> seconds);
        clients.needsWorker = false;
        clients.paths = oneOf(1, 6);
        clients.homes = sticky ? new int[] {0} : new int[0];
        double perSecond = rate * between(0.01, 0.3);
        site.time.after(random.nextDouble(1, returnAt), () -> clients.rate(perSecond));
        return clients;
    }

    private void drawFault(double peak) {
        double share = chance(0.5) ? 1 : random.nextDouble(0.05, 1);
        double severity = between(2, Math.max(10, 10 / service));
        if (extent == Extent.PEAK) {
            describe("peak x%.1f", peak);
        } else if (extent != Extent.NONE) {
            describe(fault == Fault.SLOW || fault == Fault.DELAYED ? "on %.2f x%.0f" : "on %.2f", share, severity);
        }
        for (Backend backend : faulty()) {
            backend.faultShare = share;
            backend.severity = severity;
        }
        site.time.after(1, () -> change(1, Fault.NONE));
        site.time.after(faultAt, () -> change(peak, fault));
        site.time.after(returnAt, () -> change(1, Fault.NONE));
        site.time.after(endAt, () -> site.clients.forEach(clients -> clients.rate(0)));
    }

    private void change(double traffic, Fault next) {
        rates.forEach((clients, usual) -> clients.rate(traffic * usual));
        for (Backend backend : faulty()) {
            backend.fault = next;
            backend.advance();
        }
    }

    List<Backend> faulty() {
        return switch (extent) {
            case NONE, PEAK -> List.of();
            case ENDPOINT -> site.backends.subList(0, 1);
            case ZONE -> site.zones.get(0);
            case ALL -> site.backends;
        };
    }

    /** The pool's keys with a setting. */
    String keys(String setting) {
        return "%s, health-check: { type: http }, timeouts: { response-head: %ds }%s"
                .formatted(
                        setting,
                        (int) Math.max(60, 20 * service),
                        sticky ? ", affinity: { cookie: { name: LB } }" : "");
    }

    boolean over() {
        return site.time.now() > endAt && rates.keySet().stream().allMatch(clients -> clients.open() == 0);
    }

    /** How many sessions have changed their endpoint, and how many writes have reached the backup. */
    long moves() {
        return rates.keySet().stream().mapToLong(clients -> clients.moves).sum()
                + site.backends.stream()
                        .mapToLong(each -> each.backup ? each.writes : 0)
                        .sum();
    }

    /** Runs it to its end on simulated nodes, with one {@code stream} of their random choices. */
    World simulate(String setting, int stream) {
        site.start(keys(setting), stream);
        while (!over()) {
            site.run(1);
        }
        return this;
    }

    /** Each order of magnitude is equally likely. */
    private double between(double low, double high) {
        return low * Math.pow(high / low, random.nextDouble());
    }

    private boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    private boolean feature(double probability, String name) {
        boolean present = chance(probability);
        if (present) {
            description.add(name);
        }
        return present;
    }

    @SafeVarargs
    private <T> T oneOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not on the class path.
    private void describe(String format, Object... values) {
        description.add(String.format(Locale.ROOT, format, values));
    }

    @Override
    public String toString() {
        return description.toString();
    }
}
