package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.value.LogTarget;
import io.millrace.proxy.config.value.SyslogFacility;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The destinations that the configuration in force names, each with one sink whatever number of listeners write to it.
 *
 * <p>Threading: one thread at a time, no worker. Limits: {@value #MAX_RETIRED} sinks that no new exchange writes to stay open, for those that
 * began before a reload; older ones are closed, and what such an exchange has to tell then is lost.
 */
public final class LineSinks {

    private static final int MAX_RETIRED = 4;
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * What makes two logs the same.
     *
     * @param place a path for a file, a {@link StandardStream}, or the target itself
     */
    record Key(Object place, int queueBytes, int maxBytes, int keep) {
        static Key of(AccessLogConfig log) {
            StandardStream stream = streamOrNull(log.to());
            if (stream != null) {
                return new Key(stream, log.queueBytes(), 0, 0);
            }
            Object place = log.to() instanceof LogTarget.ToFile file ? file.place() : log.to();
            return new Key(place, log.queueBytes(), log.maxBytes(), log.keep());
        }
    }

    /**
     * The logs of one configuration, open, and not yet in force.
     *
     * @param logs by the name of their listener
     */
    public record Opened(Map<String, AccessLog> logs, Map<Key, LineSink> sinks) {
        public static final Opened NONE = new Opened(Map.of(), Map.of());

        /** One of the further logs that were opened. */
        public LineSink sink(AccessLogConfig log) {
            return sinks.get(Key.of(log));
        }
    }

    private final int workers;
    private final ArrayDeque<Map.Entry<Key, LineSink>> retired = new ArrayDeque<>();

    /** That of each file that a sink writes to. */
    private final Map<Path, Rotation> rotations = new HashMap<>();

    private Map<Key, LineSink> inForce = Map.of();

    public LineSinks(int workers) {
        this.workers = workers;
    }

    /** Opens the logs of the listeners, and further ones that any thread may write to. */
    public Opened open(
            List<ListenerConfig> listeners, List<AccessLogConfig> further, String node, List<ConfigProblem> problems) {
        Map<String, AccessLog> logs = new HashMap<>();
        Map<Key, LineSink> sinks = new LinkedHashMap<>();
        for (ListenerConfig listener : listeners) {
            AccessLogConfig log = listener.accessLog();
            if (log == null) {
                continue;
            }
            Key key = Key.of(log);
            LineSink sink = sinks.containsKey(key) ? sinks.get(key) : inForce.get(key);
            if (sink == null) {
                try {
                    sink = newSinkOrNull(log, node, problems);
                } catch (OutOfMemoryError full) {
                    problems.add(noRoomFor(log, full));
                    break;
                }
            }
            if (sink != null) {
                sinks.put(key, sink);
                logs.put(listener.name(), new AccessLog(listener.name(), new LineFormat(log.format()), sink));
            }
        }
        further.forEach(log -> openShared(log, node, sinks, problems));
        return new Opened(Map.copyOf(logs), sinks);
    }

    private void openShared(AccessLogConfig log, String node, Map<Key, LineSink> sinks, List<ConfigProblem> problems) {
        try {
            LineSink sink = sinks.computeIfAbsent(
                    Key.of(log),
                    key -> inForce.containsKey(key) ? inForce.get(key) : newSinkOrNull(log, node, problems));
            if (sink != null) {
                sink.addSharedRing();
            }
        } catch (OutOfMemoryError full) {
            problems.add(noRoomFor(log, full));
        }
    }

    private LineSink newSinkOrNull(AccessLogConfig log, String node, List<ConfigProblem> problems) {
        if (log.to() instanceof LogTarget.ToFile to) {
            Destination file = fileOrNull(to, problems);
            return file == null ? null : newSink(to.file().toString(), file, log);
        }
        if (log.to() instanceof LogTarget.ToSyslog to) {
            String name = "syslog+" + (to.tcp() ? "tcp" : "udp") + "://" + to.host() + ":" + to.port();
            Syslog syslog = new Syslog(to.host(), to.port(), to.tcp(), to.facility(), node, WallClock.source());
            return newSink(name + suffix(to.facility()), syslog, log);
        }
        if (log.to() instanceof LogTarget.ToLocalSyslog to) {
            LocalSyslog syslog = new LocalSyslog(to, WallClock.source().withZone(ZoneId.systemDefault()));
            return newSink("syslog+unix://" + to.path() + suffix(to.facility()), syslog, log);
        }
        return newSink("stdout", new StandardOutput(StandardStream.OUT), log);
    }

    /** Each facility of a daemon is a log of its own, whose metrics need their own name. */
    private static String suffix(SyslogFacility facility) {
        return facility == SyslogFacility.LOCAL0 ? "" : "#" + facility.word();
    }

    private static StandardStream streamOrNull(LogTarget target) {
        if (target instanceof LogTarget.ToFile to) {
            return StandardStream.namedBy(to.file().path());
        }
        return target instanceof LogTarget.ToStandardOutput ? StandardStream.OUT : null;
    }

    private Destination fileOrNull(LogTarget.ToFile to, List<ConfigProblem> problems) {
        try {
            Path path = to.file().path();
            StandardStream stream = StandardStream.namedBy(path);
            if (stream != null) {
                return new StandardOutput(stream);
            }
            if (Files.exists(path) && !Files.isRegularFile(path)) {
                return new DeviceDestination(path);
            }
            return new FileDestination(path, rotations.computeIfAbsent(to.place(), place -> new Rotation(path)));
        } catch (IOException e) {
            problems.add(to.origin().problem("the log cannot be written: " + ErrorText.of(e)));
            return null;
        }
    }

    private LineSink newSink(String name, Destination destination, AccessLogConfig log) {
        try {
            return new LineSink(name, destination, workers, log.queueBytes());
        } catch (OutOfMemoryError full) {
            destination.close();
            throw full;
        }
    }

    /** Why: queues are direct memory. That it is used up ends no process, as a full heap does, and does no harm to what runs. */
    private ConfigProblem noRoomFor(AccessLogConfig log, OutOfMemoryError full) {
        return log.to()
                .origin()
                .problem("no memory for a queue of " + log.queueBytes() + " bytes for each of " + workers + " workers: "
                        + full.getMessage());
    }

    /** Puts logs in force. */
    public void adopt(Opened next) {
        inForce.forEach((key, sink) -> {
            if (!next.sinks().containsKey(key)) {
                retired.addLast(Map.entry(key, sink));
            }
        });
        inForce = next.sinks();
        while (retired.size() > MAX_RETIRED) {
            retired.removeFirst().getValue().close(CLOSE_NANOS);
        }
        forgetRotations();
        inForce.keySet().forEach(this::limitRotation);
    }

    private void limitRotation(Key key) {
        Rotation rotation = rotations.get(key.place());
        if (rotation != null) {
            rotation.limit(key.maxBytes(), key.keep());
        }
    }

    private void forgetRotations() {
        Set<Object> places = new HashSet<>();
        inForce.keySet().forEach(key -> places.add(key.place()));
        retired.forEach(sink -> places.add(sink.getKey().place()));
        rotations.keySet().retainAll(places);
    }

    /** Closes what was opened for a configuration that does not come into force. */
    public void abandon(Opened refused) {
        refused.sinks().forEach((key, sink) -> {
            if (inForce.get(key) != sink) {
                sink.close(CLOSE_NANOS);
            }
        });
        forgetRotations();
    }

    /** Has every file be opened anew, also those that only exchanges from before a reload write to. */
    public void reopen() {
        retired.forEach(sink -> sink.getValue().reopen());
        inForce.values().forEach(LineSink::reopen);
    }

    /** Those in force. */
    public Collection<LineSink> all() {
        return List.copyOf(inForce.values());
    }

    /** Writes what there is and ends, when no worker has a line any more. */
    public void close() {
        retired.forEach(sink -> sink.getValue().close(CLOSE_NANOS));
        inForce.values().forEach(sink -> sink.close(CLOSE_NANOS));
        retired.clear();
        inForce = Map.of();
    }
}
