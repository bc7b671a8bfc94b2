package io.millrace.proxy.control.store;

import io.millrace.healthcheck.name.AddressStore;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.Clocks;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last addresses of host names, as one file in the state directory.
 *
 * <p>Threading: any thread. Limits: {@value #MAX_ADDRESSES} addresses; the names beyond that are not stored.
 */
@NullMarked
public final class AddressFile implements AddressStore {
    private static final VersionedJson<Content> FORMAT = new VersionedJson<>(1, Content.class);
    private static final int MAX_BYTES = 16 << 20;

    /** As many as a node has endpoints. They fit into {@link #MAX_BYTES} even with the longest name for each. */
    private static final int MAX_ADDRESSES = 50_000;

    /** After a longer stop, other servers may well have the addresses. */
    private static final long MAX_AGE_MILLIS = TimeUnit.DAYS.toMillis(7);

    /** The same for a name whose addresses no health check confirms. */
    private static final long MAX_UNCHECKED_AGE_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** An unchanged file is written again after this time, to renew its date. */
    private static final long RENEW_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** For names whose addresses change with every answer. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Discovery may bring a name some time after the start, and the old file one that a reload has removed. */
    private static final long KEEP_UNUSED_NANOS = TimeUnit.MINUTES.toNanos(15);

    /** @param fallbacks null in a file of 0.5.0 */
    private record Content(
            long savedAtMillis,
            Map<String, List<String>> names,
            @Nullable Map<String, String> fallbacks) {}

    private record Saved(long atMillis, Map<String, List<InetAddress>> addresses, Map<String, InetAddress> fallbacks) {}

    /** @param old whether they need a health check. Those are not written again, which would renew their date */
    private record Unused(List<InetAddress> addresses, long sinceNanos, boolean old) {}

    private final StoredFiles files;
    private final String file;
    private final Clocks clocks;
    private final Predicate<String> checked;

    /** The names that were not looked up since the restart, or that are no longer configured. */
    private final Map<String, Unused> unused = new HashMap<>();

    /** Of the used and the unused names. */
    private final Map<String, InetAddress> fallbacks = new HashMap<>();

    private Map<String, List<InetAddress>> used = Map.of();

    /** The used names come first, so that the limit leaves out the others. */
    private Map<String, List<InetAddress>> latest;

    private Saved saved;
    private long dueNanos;

    private AddressFile(StoredFiles files, String file, Clocks clocks, Predicate<String> checked, Saved saved) {
        this.files = files;
        this.file = file;
        this.clocks = clocks;
        this.checked = checked;
        this.saved = saved;
        dueNanos = clocks.nowNanos();
        long ageMillis = clocks.wall().millis() - saved.atMillis();
        // A date in the future counts: after a power failure, the clock may wait for DNS as well.
        if (ageMillis <= MAX_AGE_MILLIS) {
            boolean old = Math.abs(ageMillis) > MAX_UNCHECKED_AGE_MILLIS;
            saved.addresses()
                    .forEach((name, addresses) -> unused.put(name, new Unused(addresses, clocks.nowNanos(), old)));
        }
        latest = withUnused();
        fallbacks.putAll(saved.fallbacks());
    }

    /**
     * Reads the file, if there is one.
     *
     * @param checked whether all users of a name have a health check; it must not block
     */
    public static AddressFile open(StateDirectory directory, String file, Clocks clocks, Predicate<String> checked) {
        StoredFiles files = directory.files(file, MAX_BYTES);
        Saved saved =
                Objects.requireNonNullElse(files.load(file, AddressFile::decode), new Saved(0, Map.of(), Map.of()));
        return new AddressFile(files, file, clocks, checked, saved);
    }

    @Override
    public synchronized List<InetAddress> stored(String name) {
        Unused found = unused.get(name);
        return found == null || (found.old() && !checked.test(name)) ? List.of() : found.addresses();
    }

    @Override
    public synchronized @Nullable InetAddress storedFallback(String name) {
        return fallbacks.get(name);
    }

    @Override
    public synchronized void update(Map<String, KnownName> known) {
        long nowNanos = clocks.nowNanos();
        unused.values().removeIf(each -> nowNanos - each.sinceNanos() > KEEP_UNUSED_NANOS);
        used.forEach((name, addresses) -> {
            if (!known.containsKey(name) && unused.size() < MAX_ADDRESSES) {
                unused.put(name, new Unused(addresses, nowNanos, false));
            }
        });
        used = new HashMap<>();
        boolean forgotten = false;
        for (Map.Entry<String, KnownName> each : known.entrySet()) {
            String name = each.getKey();
            KnownName state = each.getValue();
            if (!state.pending()) {
                unused.remove(name);
                used.put(name, state.addresses());
                fallbacks.compute(name, (_, _) -> state.fallback());
                forgotten |= state.lost()
                        && !(state.addresses().equals(saved.addresses().getOrDefault(name, List.of()))
                                && Objects.equals(
                                        state.fallback(), saved.fallbacks().get(name)));
            }
        }
        latest = withUnused();
        fallbacks.keySet().removeIf(name -> !used.containsKey(name) && !unused.containsKey(name));
        // A forgotten address must not return with a restart, so it does not wait for the pause.
        if (forgotten || nowNanos - dueNanos >= 0) {
            flush();
        }
    }

    private Map<String, List<InetAddress>> withUnused() {
        Map<String, List<InetAddress>> all = new LinkedHashMap<>(used);
        unused.forEach((name, each) -> all.put(name, each.old() ? List.of() : each.addresses()));
        all.values().removeIf(List::isEmpty);
        return all;
    }

    @Override
    public synchronized void flush() {
        long nowMillis = clocks.wall().millis();
        boolean renew = !latest.isEmpty() && Math.abs(nowMillis - saved.atMillis()) >= RENEW_MILLIS;
        if (renew || !latest.equals(saved.addresses()) || !fallbacks.equals(saved.fallbacks())) {
            Saved next = new Saved(nowMillis, latest, Map.copyOf(fallbacks));
            saved = next;
            dueNanos = clocks.nowNanos() + PAUSE_NANOS;
            var unusedStage = files.save(file, () -> encode(next)).thenRun(this::deleteIfOutdated);
        }
    }

    /** On a full disk, no file is safer than one with addresses that are no longer right. */
    private void deleteIfOutdated() {
        if (files.writeProblem() != null) {
            files.deleteOutdated(file);
        }
    }

    private static byte[] encode(Saved saved) {
        Map<String, List<String>> names = new TreeMap<>();
        Map<String, String> fallbacks = new TreeMap<>();
        int count = 0;
        for (Map.Entry<String, List<InetAddress>> name : saved.addresses().entrySet()) {
            InetAddress fallback = saved.fallbacks().get(name.getKey());
            count += name.getValue().size() + (fallback == null ? 0 : 1);
            if (count <= MAX_ADDRESSES) {
                if (fallback != null) {
                    fallbacks.put(name.getKey(), IpLiteral.text(fallback));
                }
                names.put(
                        name.getKey(),
                        name.getValue().stream().map(IpLiteral::text).toList());
            }
        }
        return FORMAT.write(new Content(saved.atMillis(), names, fallbacks));
    }

    private static Saved decode(byte[] bytes) throws IOException {
        Content content = FORMAT.read(bytes);
        Map<String, List<InetAddress>> names = new HashMap<>();
        for (Map.Entry<String, List<String>> name : content.names().entrySet()) {
            List<InetAddress> addresses = new ArrayList<>();
            for (String text : name.getValue()) {
                addresses.add(address(text));
            }
            names.put(name.getKey(), List.copyOf(addresses));
        }
        Map<String, InetAddress> fallbacks = new HashMap<>();
        if (content.fallbacks() != null) {
            for (Map.Entry<String, String> name : content.fallbacks().entrySet()) {
                fallbacks.put(name.getKey(), address(name.getValue()));
            }
        }
        return new Saved(content.savedAtMillis(), names, fallbacks);
    }

    private static InetAddress address(String text) throws IOException {
        InetAddress address = IpLiteral.parseOrNull(text);
        if (address == null) {
            throw new IOException("damaged: an address is not an IP address");
        }
        return address;
    }
}
