package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.store.SmallDisk;
import io.millrace.proxy.feature.policy.auth.TestSigner;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** Carries out events, and records how long they lasted. A node gets one command at a time. */
record Operator(Site site, History history) {
    void run(Event event) throws Exception {
        switch (event.kind()) {
            case DEAD, SLOW, FAILING -> hold(event, () -> site.outages.begin(event), () -> site.outages.end(event));
            case DEREGISTERED ->
                hold(event, () -> site.deregister(event.target()), () -> site.register(event.target()));
            case DRILL -> drill(event);
            case FULL_DISK -> keepFull(event, site.node(event.target()).disk);
            case NEW_HEADERS, WRONG_PORT, WRONG_KEYS, WRONG_AUDIENCE, GUARDED_WRONG_PORT ->
                reloadAndRollBack(event, site.node(event.target()));
            case UPGRADE -> upgrade(event, site.node(event.target()));
            default -> command(event, site.node(event.target()));
        }
    }

    private void hold(Event event, History.Step begin, History.Step end) throws Exception {
        history.during(event.kind(), event.targets(), () -> {
            begin.run();
            pause(event);
            end.run();
        });
    }

    /** Fills the disk every second, because the node frees space when it has sent a buffered body. */
    private void keepFull(Event event, SmallDisk disk) throws Exception {
        history.during(event.kind(), event.targets(), () -> {
            long untilMillis = history.nowMillis() + event.lengthMillis();
            do {
                disk.run("! cat /dev/zero >>filler 2>/dev/null");
                Pace.pause(Duration.ofMillis(Math.min(1000, untilMillis - history.nowMillis())));
            } while (history.nowMillis() < untilMillis
                    && !Thread.currentThread().isInterrupted());
            disk.run("rm filler");
        });
    }

    private static void pause(Event event) {
        Pace.pause(Duration.ofMillis(event.lengthMillis()));
    }

    private void command(Event event, SiteNode node) throws Exception {
        synchronized (node) {
            boolean stops = event.kind() == Kind.RESTART || event.kind() == Kind.KILL;
            history.during(stops ? Kind.DOWN : event.kind(), event.targets(), () -> {
                switch (event.kind()) {
                    case RENEWAL ->
                        node.post("/certificates/renew", "{\"name\":\"" + SiteConfig.HOST + "\"}", 200, 202);
                    case GOOD_RELOAD -> {
                        node.writeNextRevision();
                        node.post("/reload", "{}", 200);
                        probe(node, Kind.GOOD_RELOAD);
                    }
                    case INVALID_RELOAD -> {
                        node.write(event.kind());
                        node.post("/reload", "{}", 422);
                        node.write(Kind.GOOD_RELOAD);
                        node.post("/reload", "{}", 200);
                    }
                    case RESTART, KILL -> {
                        history.during(event.kind(), event.targets(), () -> node.stop(event.kind() == Kind.RESTART));
                        pause(event);
                        node.start();
                        node.awaitServing();
                    }
                    default -> throw new IllegalArgumentException(event + " is no command");
                }
            });
        }
    }

    /** A node rightly refuses an upgrade while a guard watches, or while it cannot store that the guard reverted. */
    private static boolean refusesUpgrade(SiteNode node) throws Exception {
        return node.get("/reload/status").at("/guard/state").asString().equalsIgnoreCase("watching")
                || (fileDiffers(node)
                        && node.get("/status").at("/state/problems").toString().contains("undone.json"));
    }

    private static boolean fileDiffers(SiteNode node) throws Exception {
        return node.get("/reload/status").required("fileDiffers").asBoolean();
    }

    private void upgrade(Event event, SiteNode node) throws Exception {
        synchronized (node) {
            boolean refusalDue = refusesUpgrade(node);
            long fromMillis = history.nowMillis();
            Shell.Result result = node.upgrade();
            Kind kind = result.exit() == 0 ? Kind.UPGRADE : Kind.REFUSED_UPGRADE;
            history.periods.add(new History.Period(kind, event.targets(), fromMillis, history.nowMillis()));
            // The guard can revert before the command reaches the node. The successor must then ignore the file.
            boolean revertedMeanwhile = refusalDue && kind == Kind.UPGRADE && fileDiffers(node);
            assertThat(result.exit())
                    .as("upgrade of %s: %s", node.name, result.output())
                    .isEqualTo(refusalDue && !revertedMeanwhile ? 1 : 0);
        }
    }

    private void reloadAndRollBack(Event event, SiteNode node) throws Exception {
        boolean guarded = event.kind() == Kind.GUARDED_WRONG_PORT;
        long dueMillis = history.nowMillis();
        long fromMillis;
        synchronized (node) {
            fromMillis = history.nowMillis();
            node.write(event.kind());
            node.post(guarded ? "/reload?guard=5m" : "/reload", "{}", 200);
            if (!guarded) {
                probe(node, event.kind());
            }
        }
        pause(event.lateBy(history.nowMillis() - dueMillis));
        synchronized (node) {
            try {
                node.write(Kind.GOOD_RELOAD);
                if (node.post("/rollback", "{}", 200, 409) == 409) {
                    node.post("/reload", "{}", 200);
                    assertThat(guarded || history.had(node.name, fromMillis + 1, history.nowMillis(), Kind.DOWN))
                            .withFailMessage("%s has lost its previous configuration without a restart", node.name)
                            .isTrue();
                }
                probe(node, Kind.GOOD_RELOAD);
            } finally {
                history.periods.add(new History.Period(event.kind(), event.targets(), fromMillis, history.nowMillis()));
            }
        }
    }

    /** Checks that the node serves the file of this kind, and that it refuses bad tokens. */
    private void probe(SiteNode node, Kind file) throws Exception {
        String expired = site.signer.token("{'iss':'me','aud':'shop','sub':'alice','exp':1}");
        try (Connection connection = Connection.open(site.ca(), node.address, "http/1.1")) {
            assertThat(connection.exchange("/revision", "").body())
                    .as("the file that %s serves", node.name)
                    .isEqualTo(node.revision() + " " + file);
            assertThat(connection
                            .exchange("/account", "", "authorization", "Bearer " + expired)
                            .status())
                    .as("an expired token at %s", node.name)
                    .isEqualTo(401);
        }
        // The node would wait for the provider, which may have replaced the key.
        if (!site.outages.has(Site.IDENTITY, Kind.SLOW)) {
            sendForgedToken(node);
        }
    }

    /** The token has valid claims and the ID of the provider's key, but another key has signed it. */
    void sendForgedToken(SiteNode node) throws Exception {
        String forged = TestSigner.of("ES256", "site").token(TestSigner.claims("'sub':'alice'"));
        long startMillis = history.nowMillis();
        int status;
        try (Connection connection = Connection.open(site.ca(), node.address, "http/1.1")) {
            status = connection
                    .exchange("/account", "", "authorization", "Bearer " + forged)
                    .status();
        } catch (SocketTimeoutException e) {
            status = 0;
        }
        history.forgeries.add(new History.Forgery(node.name, startMillis, history.nowMillis(), status));
    }

    /** The drill ends by itself. The node refuses it while the backup zone is down, or the last drill has not ended. */
    private void drill(Event event) throws IOException {
        SiteNode node = site.nodes.get((int) (event.startMillis() % 2));
        long seconds = event.lengthMillis() / 1000 + 1;
        synchronized (node) {
            long fromMillis = history.nowMillis();
            if (node.post(
                            "/drills/start",
                            "{\"plan\":\"{ fail: [ { zone: a } ], duration: " + seconds + "s }\"}",
                            200,
                            409,
                            422)
                    == 200) {
                history.periods.add(new History.Period(
                        Kind.DRILL, event.targets(), fromMillis, history.nowMillis() + seconds * 1000));
            }
        }
    }
}
