package io.millrace.proxy.control.store;

import io.millrace.healthcheck.name.AddressStore;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.Clocks;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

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

    /** An unchanged file is written again after this time, to renew its date. */
    private static final long RENEW_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** For names whose addresses change with every answer. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Discovery may bring a name some time after the start. */
    private static final long KEEP_UNUSED_NANOS = TimeUnit.MINUTES.toNanos(15);

    private record Content(long savedAtMillis, Map<String, List<String>> names) {}

    private record Saved(long atMillis, Map<String, List<InetAddress>> addresses) {}

    private final StoredFiles files;
    private final String file;
    private final Clocks clocks;
    private final long openedNanos;

    /** The addresses from before the restart, of the names that were not looked up since. */
    private final Map<String, List<InetAddress>> unused = new HashMap<>();

    private Map<String, List<InetAddress>> latest;
    private Saved saved;
    private long dueNanos;

    private AddressFile(StoredFiles files, String file, Clocks clocks, Saved saved) {
        this.files = files;
        this.file = file;
        this.clocks = clocks;
        this.saved = saved;
        openedNanos = clocks.nowNanos();
        dueNanos = openedNanos;
        // A date in the future counts: after a power failure, the clock may wait for DNS as well.
        if (saved.atMillis() >= clocks.wall().millis() - MAX_AGE_MILLIS) {
            unused.putAll(saved.addresses());
        }
        latest = Map.copyOf(unused);
    }

    /** Reads the file, if there is one. */
    public static AddressFile open(StateDirectory directory, String file, Clocks clocks) {
        StoredFiles files = directory.files(file, MAX_BYTES);
        Saved saved = Objects.requireNonNullElse(files.load(file, AddressFile::decode), new Saved(0, Map.of()));
        return new AddressFile(files, file, clocks, saved);
    }

    @Override
    public synchronized List<InetAddress> stored(String name) {
        return unused.getOrDefault(name, List.of());
    }

    @Override
    public synchronized void update(Map<String, KnownName> known) {
        long nowNanos = clocks.nowNanos();
        if (nowNanos - openedNanos > KEEP_UNUSED_NANOS) {
            unused.clear();
        }
        Map<String, List<InetAddress>> next = new HashMap<>(unused);
        boolean forgotten = false;
        for (Map.Entry<String, KnownName> each : known.entrySet()) {
            String name = each.getKey();
            KnownName state = each.getValue();
            if (!state.pending()) {
                unused.remove(name);
                next.put(name, state.addresses());
                forgotten |= state.lost()
                        && !state.addresses().equals(saved.addresses().getOrDefault(name, List.of()));
            }
        }
        next.values().removeIf(List::isEmpty);
        latest = next;
        // A forgotten address must not return with a restart, so it does not wait for the pause.
        if (forgotten || nowNanos - dueNanos >= 0) {
            flush();
        }
    }

    @Override
    public synchronized void flush() {
        long nowMillis = clocks.wall().millis();
        boolean renew = !latest.isEmpty() && Math.abs(nowMillis - saved.atMillis()) >= RENEW_MILLIS;
        if (renew || !latest.equals(saved.addresses())) {
            Saved next = new Saved(nowMillis, latest);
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
        int count = 0;
        for (Map.Entry<String, List<InetAddress>> name : new TreeMap<>(saved.addresses()).entrySet()) {
            count += name.getValue().size();
            if (count <= MAX_ADDRESSES) {
                names.put(
                        name.getKey(),
                        name.getValue().stream().map(IpLiteral::text).toList());
            }
        }
        return FORMAT.write(new Content(saved.atMillis(), names));
    }

    private static Saved decode(byte[] bytes) throws IOException {
        Content content = FORMAT.read(bytes);
        Map<String, List<InetAddress>> names = new HashMap<>();
        for (Map.Entry<String, List<String>> name : content.names().entrySet()) {
            List<InetAddress> addresses = new ArrayList<>();
            for (String text : name.getValue()) {
                InetAddress address = IpLiteral.parseOrNull(text);
                if (address == null) {
                    throw new IOException("damaged: an address is not an IP address");
                }
                addresses.add(address);
            }
            names.put(name.getKey(), List.copyOf(addresses));
        }
        return new Saved(content.savedAtMillis(), names);
    }
}
