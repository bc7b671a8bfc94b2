package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who looks at the files of the certificates in force, reads those again that have changed, rotates the keys of tickets,
 * tells when a certificate or a list of revoked ones ends soon, and stops stapling an authority's answer when its time is over.
 *
 * <p>A file that cannot be used changes nothing: what it said before stays in force, the problem is logged once and listed. The others are
 * put in force all the same.
 *
 * <p>Threading: any thread but a worker, since files are read; one at a time. Time: a look takes two system calls for each file,
 * for up to {@value WatchedFiles#FILES_PER_LOOK} files of an owner. With no more, a change is in force two seconds after it is complete.
 *
 * <p>Why not the kernel's notices of changes: they are lost across links, mounts and network file systems, which is how
 * certificates come to containers.
 */
public final class CertificateWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateWatch.class);
    private static final long LOOK_MILLIS = 1000;

    /** Between two times that answers of authorities are judged, which takes a few signatures for each. */
    private static final long JUDGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Map<FromFiles, WatchedFiles> watched = new LinkedHashMap<>();
    /** Those whose files did not fit into the heap. A try may pause traffic, so there is one a minute. */
    private final Set<FromFiles> postponed = new HashSet<>();

    private final ExpiryWarnings expiry = new ExpiryWarnings();
    private final LongAdder reread = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final LongAdder unstapled = new LongAdder();
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
            1, ThreadScope.current().track(task -> new Thread(task, "millrace-certificates")));
    private final List<Runnable> followers = new CopyOnWriteArrayList<>();
    private final Map<FromFiles, List<UnusableFile>> unusable = new ConcurrentHashMap<>();
    private boolean started;
    private long judgedNanos = NanoClock.now();

    /**
     * From here on these are looked after, and no others. What was looked after before is read again now, whatever its files look
     * like; the rest has just been read.
     */
    public synchronized void watch(Collection<FromFiles> next) {
        watched.keySet().retainAll(new HashSet<>(next));
        Instant now = WallClock.source().instant();
        watched.forEach((tls, files) -> files.read(readAgain(tls, files, now)));
        follow(next);
        followers.forEach(Runnable::run);
    }

    /** Runs a task whenever files have been read again. Threading: any. */
    public void afterReread(Runnable task) {
        followers.add(task);
    }

    /** As {@link #watch}, without reading anything again. */
    public synchronized void follow(Collection<FromFiles> next) {
        watched.keySet().retainAll(new HashSet<>(next));
        for (FromFiles tls : next) {
            if (!watched.containsKey(tls)) {
                watched.put(tls, new WatchedFiles(tls.stamps(), tls.heldUntil()));
                unstapled.add(tls.unstapled());
            }
        }
        postponed.retainAll(watched.keySet());
        unusable.keySet().retainAll(watched.keySet());
        expiry.retain(next.stream().map(FromFiles::owner).collect(Collectors.toSet()));
        begin();
    }

    /** Also runs a task every second, on the thread that rotates the ticket keys. The task must not throw. */
    public void repeat(Runnable task) {
        thread.scheduleWithFixedDelay(task, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Why only now: most nodes need no such thread. */
    private void begin() {
        if (!started && !watched.isEmpty() && !thread.isShutdown()) {
            started = true;
            thread.scheduleWithFixedDelay(this::lookSafely, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void lookSafely() {
        try {
            NativeContexts.releaseUnused();
            look(NanoClock.now(), WallClock.source().instant());
        } catch (RuntimeException | Error bug) {
            LOG.error("the files of certificates could not be looked at", bug);
        }
    }

    /** One look at all files, and at all that time has changed. */
    synchronized void look(long nowNanos, Instant now) {
        long readBefore = reread.sum() + failed.sum();
        boolean minuteOver = nowNanos - judgedNanos >= JUDGE_NANOS;
        watched.forEach((tls, files) -> {
            tls.rotateTickets(nowNanos);
            tls.advance(now);
            if (files.holdHasEnded(now) || (minuteOver && postponed.contains(tls))) {
                files.acted(files.stampsNow());
                readAgain(tls, files, now);
            } else if (files.mayHaveChanged()) {
                Map<Path, FileStamp> stamps = files.stampsNow();
                if (files.isDue(stamps)) {
                    files.acted(stamps);
                    readAgain(tls, files, now);
                }
            }
            tls.lifetimes().forEach(lifetime -> warnOfEnd(tls, lifetime, now));
        });
        if (reread.sum() + failed.sum() > readBefore) {
            followers.forEach(Runnable::run);
        }
        if (minuteOver) {
            judgedNanos = nowNanos;
            watched.keySet().forEach(tls -> judgeStaples(tls, now));
        }
    }

    private void warnOfEnd(FromFiles tls, Lifetime lifetime, Instant now) {
        String line = expiry.dueOrNull(tls.owner(), lifetime, now);
        if (line != null) {
            LOG.warn(line);
        }
    }

    /** Ends the stapling of answers whose time is over. */
    private void judgeStaples(FromFiles tls, Instant now) {
        for (String refusal : tls.judgeStaples(now)) {
            unstapled.increment();
            LOG.warn("{}: {}", tls.owner(), refusal);
        }
    }

    /** Whatever goes wrong is this one's alone: the others are looked after, and so is this one once its files change. */
    private Loading readAgain(FromFiles tls, WatchedFiles files, Instant now) {
        Loading loading = new Loading(now);
        List<Lifetime> before = tls.lifetimes();
        try {
            tls.reread(NanoClock.now(), loading);
            tell(tls, before, loading);
            setUnusable(tls, loading.unusable());
        } catch (HeapRoom.FullException full) {
            failed.increment();
            LOG.warn("{}: keeps its old certificates, because reading them {}", tls.owner(), full.getMessage());
            setUnusable(tls, Collections.singletonMap(null, "reading the files " + full.getMessage()));
        } catch (RuntimeException | Error bug) {
            failed.increment();
            LOG.error("{}: its old certificates stay in force after an internal error", tls.owner(), bug);
            setUnusable(tls, Collections.singletonMap(null, "an internal error; see the log"));
        }
        files.holdUntil(loading.heldUntil());
        if (loading.lackedHeap()) {
            postponed.add(tls);
        } else {
            postponed.remove(tls);
        }
        return loading;
    }

    private void setUnusable(FromFiles tls, Map<Path, String> errors) {
        unusable.compute(tls, (_, before) -> {
            long sinceNanos =
                    before == null ? NanoClock.now() : before.getFirst().sinceNanos();
            List<UnusableFile> files = errors.entrySet().stream()
                    .map(error -> new UnusableFile(tls.owner(), error.getKey(), error.getValue(), sinceNanos))
                    .toList();
            return files.isEmpty() ? null : files;
        });
    }

    /** The files that were refused when they were last read. Threading: any thread; it does not wait. */
    public List<UnusableFile> unusableFiles() {
        return unusable.values().stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(UnusableFile::text))
                .toList();
    }

    private void tell(FromFiles tls, List<Lifetime> before, Loading loading) {
        loading.warnings().forEach(warning -> LOG.warn("{}: {}", tls.owner(), warning));
        unstapled.add(tls.unstapled());
        if (loading.clean() && loading.heldUntil().equals(Instant.MAX)) {
            reread.increment();
            LOG.info("{}: certificates read again", tls.owner());
            return;
        }
        failed.increment();
        loading.problems().forEach(problem -> LOG.warn("{}: the old one stays in force: {}", tls.owner(), problem));
        List<Lifetime> renewed = new ArrayList<>(tls.lifetimes());
        renewed.removeAll(new HashSet<>(before));
        renewed.forEach(lifetime -> LOG.info("{}: {} was read again all the same", tls.owner(), lifetime.file()));
    }

    /** How many times an owner's files were read again and put in force. Threading: any thread. */
    public LongAdder reread() {
        return reread;
    }

    /** How many times they could not be used. Threading: any thread. */
    public LongAdder failed() {
        return failed;
    }

    /** How many times an authority's answer was not stapled, or not any more, since it was not good. Threading: any thread. */
    public LongAdder unstapled() {
        return unstapled;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
