package io.millrace.bench.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/**
 * Clients that remember which backend each of them had, and the backends: a process that is told line by line what to do.
 *
 * <p>Arguments: the address of its host, and optionally {@link #youngNanos} in milliseconds.
 * <br>Threading: {@value #THREADS} threads, each with its part of the clients.
 * <br>Time: that of {@link System#nanoTime}, which is the same in all processes of a machine.
 */
public final class TakeoverClients {
    private static final int THREADS = 4;

    /** Which backend answered a client, through which node, and when. */
    private record Met(String backend, InetAddress through, long nanos) {
        /** Whether the node has had no time to tell others; until it has gone, which takes a moment, it goes on to answer. */
        boolean young(long killedNanos, long youngNanos) {
            return killedNanos - nanos < youngNanos;
        }

        boolean inLastSecond(long killedNanos) {
            return killedNanos - nanos >= 0 && killedNanos - nanos < TimeUnit.SECONDS.toNanos(1);
        }
    }

    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final List<Population> parts;
    private final Map<Integer, Met> met = new ConcurrentHashMap<>();

    /** What a node told others before it was killed: younger sessions may be lost with it. */
    private final long youngNanos;

    private TakeoverClients(Supplier<Population> population, long youngNanos) {
        this.youngNanos = youngNanos;
        parts = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            parts.add(population.get());
        }
    }

    public static void main(String[] args) throws Exception {
        NamedBackends.start(InetAddress.getByName(args[0]));
        long youngNanos = TimeUnit.MILLISECONDS.toNanos(args.length > 1 ? Long.parseLong(args[1]) : 0);
        Map<String, TakeoverClients> clients = Map.of(
                "web", new TakeoverClients(Population.Web::new, youngNanos),
                "game", new TakeoverClients(Population.Game::new, youngNanos));
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ");
            List<InetAddress> nodes = new ArrayList<>();
            for (String node : Arrays.asList(words).subList(5, words.length)) {
                nodes.add(InetAddress.getByName(node));
            }
            TakeoverClients of = clients.get(words[1]);
            int from = Integer.parseInt(words[2]);
            int count = Integer.parseInt(words[3]);
            long last = Long.parseLong(words[4]);
            System.out.println(
                    switch (words[0]) {
                        case "meet" -> of.meet(from, count, last, nodes, of.met::put);
                        // What is kept, this process's collector copies, and its pauses would pass for the node's.
                        case "again" -> of.again(from, count, last, nodes);
                        default -> throw new IllegalArgumentException("command: " + words[0]);
                    });
        }
        System.exit(0);
    }

    /** Does something for clients from a number on, at a rate, each through a node of these. */
    private void each(int from, int count, long perSecond, Step step) throws InterruptedException, ExecutionException {
        long began = System.nanoTime();
        List<Future<?>> running = new ArrayList<>();
        for (int thread = 0; thread < THREADS; thread++) {
            int part = thread;
            running.add(threads.submit(() -> {
                for (int client = from; client < from + count; client++) {
                    if (client % THREADS == part) {
                        long due = began + (client - from) * TimeUnit.SECONDS.toNanos(1) / perSecond;
                        for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                            LockSupport.parkNanos(early);
                        }
                        step.take(parts.get(part), client, due);
                    }
                }
            }));
        }
        for (Future<?> each : running) {
            each.get();
        }
    }

    private interface Step {
        void take(Population of, int client, long dueNanos);
    }

    /**
     * New clients ask for the first time. How many were answered, and the 99th percentile of the time from when each was due until then,
     * in microseconds. A node that has failed one is not asked by the others, each of which might wait for it in vain.
     */
    private String meet(int from, int count, long perSecond, List<InetAddress> nodes, BiConsumer<Integer, Met> onMet)
            throws Exception {
        Histogram micros = new AtomicHistogram(TimeUnit.HOURS.toMicros(1), 3);
        Set<InetAddress> gone = ConcurrentHashMap.newKeySet();
        each(from, count, perSecond, (of, client, dueNanos) -> {
            InetAddress node = nodes.get(client / THREADS % nodes.size());
            if (gone.contains(node)) {
                return;
            }
            try {
                String backend = of.ask(client, node);
                long now = System.nanoTime();
                onMet.accept(client, new Met(backend, node, now));
                micros.recordValue(TimeUnit.NANOSECONDS.toMicros(now - dueNanos));
            } catch (IOException nodeHasGone) {
                gone.add(node);
            }
        });
        return micros.getTotalCount() + " " + micros.getValueAtPercentile(99);
    }

    /** Clients that were answered ask again, through the nodes that are left. */
    private String again(int from, int count, long killedNanos, List<InetAddress> nodes) throws Exception {
        int[] outcomes = new int[Takeover.FIELDS];
        each(from, count, Integer.MAX_VALUE, (of, client, dueNanos) -> {
            Met before = met.get(client);
            if (before != null) {
                boolean young = !nodes.contains(before.through()) && before.young(killedNanos, youngNanos);
                int outcome = outcome(of, client, before.backend(), young, nodes.get(client % nodes.size()));
                synchronized (outcomes) {
                    outcomes[outcome]++;
                    outcomes[Takeover.LAST_SECOND] += before.inLastSecond(killedNanos) ? 1 : 0;
                }
            }
        });
        return Arrays.toString(outcomes).replaceAll("[^0-9 ]", "");
    }

    private static int outcome(Population of, int client, String backend, boolean young, InetAddress node) {
        try {
            boolean kept = of.ask(client, node).equals(backend);
            return young ? (kept ? Takeover.YOUNG_KEPT : Takeover.YOUNG_MOVED) : kept ? Takeover.KEPT : Takeover.MOVED;
        } catch (IOException e) {
            return Takeover.FAILED;
        }
    }
}
