package io.millrace.proxy.lab.soak;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.lab.Configs;
import io.millrace.proxy.node.Node;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;

/** What happens to a node and its endpoints during a soak: reloads all the time, and now and then an endpoint dies and comes back. */
final class Disturbance implements Runnable {
    private static final int STEP_MILLIS = 10;
    private static final int RELOAD_EVERY = 50;

    private final SoakField field;
    private final Node node;
    private final SoakSite site;
    private final SplittableRandom random;
    private final Set<LongAdder> replays;
    private int steps;
    private int reloads;
    private int kills;
    private int struck;
    private SoakEndpoint dead;
    private int nextChange = 100;

    /** @param replays gets the counter of every pool that the node has had */
    Disturbance(SoakField field, Node node, SoakSite site, SplittableRandom random, Set<LongAdder> replays) {
        this.field = field;
        this.node = node;
        this.site = site;
        this.random = random;
        this.replays = replays;
        collectReplays();
    }

    /** The metrics lose a count when a reload removes its pool, or hands all its servers to a new one. */
    private void collectReplays() {
        for (Pool pool : node.context().active().pools()) {
            replays.add(pool.counters().replays());
        }
    }

    int reloads() {
        return reloads;
    }

    int kills() {
        return kills;
    }

    /** How many connections were ended by kills. */
    int struck() {
        return struck;
    }

    @Override
    public void run() {
        try {
            while (!field.over()) {
                step();
                SoakClient.pause(STEP_MILLIS);
            }
            if (dead != null) {
                reviveDead();
            }
            node.reload(Configs.read(site.plainConfig()));
        } catch (Exception e) {
            field.ledger().complain("the disturbance itself failed: " + e);
        }
    }

    private void step() throws Exception {
        steps++;
        if (steps % RELOAD_EVERY == 0) {
            reload();
        }
        if (steps == nextChange) {
            if (dead == null) {
                kill();
                nextChange = steps + 30 + random.nextInt(100);
            } else {
                reviveDead();
                nextChange = steps + 200 + random.nextInt(100);
            }
        }
    }

    private void reload() throws Exception {
        boolean passing = field.addressOrNull("passing") != null;
        long start = System.nanoTime();
        node.reload(Configs.read(site.someConfig(random)));
        collectReplays();
        reloads++;
        boolean removed = passing && field.addressOrNull("passing") == null;
        field.ledger().event(removed ? Ledger.PASSING_REMOVED : "reload", start);
    }

    private void kill() throws Exception {
        dead = site.any(random);
        boolean reset = random.nextBoolean();
        long start = System.nanoTime();
        int connections = dead.kill(reset);
        kills++;
        struck += connections;
        field.ledger().event(Ledger.KILLED + dead.name() + (reset ? " by reset" : " by closing"), start);
    }

    private void reviveDead() throws Exception {
        dead.comeBack();
        field.ledger().event(dead.name() + " is back", System.nanoTime());
        dead = null;
    }
}
