package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.PluginContext;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.NanoClock;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** What one call of a factory gets. It notes which settings and files the factory reads. Threading: any thread. */
@NullMarked
final class InstanceContext implements PluginContext {
    private static final Logger LOG = LoggerFactory.getLogger(InstanceContext.class);

    /** A problem with one setting. The message never has its value. */
    static final class BadSetting extends IllegalArgumentException {
        final String key;

        BadSetting(String key, String problem, String expected) {
            super(problem + " " + Refused.quoted(key) + " (expected: " + expected + ")");
            this.key = key;
        }
    }

    private final PluginUse use;
    private final PluginStats stats;
    private final Map<String, Object> values;
    private final Set<String> read = new ConcurrentSkipListSet<>();
    private final Map<Path, FileStamp> files = new ConcurrentHashMap<>();
    private final LogBudget logBudget = new LogBudget();
    private volatile boolean created;

    InstanceContext(PluginUse use, PluginStats stats) {
        this.use = use;
        this.stats = stats;
        this.values = use.settings().values();
    }

    /** The factory has returned. */
    void refuseUnreadSettings() {
        created = true;
        for (String key : values.keySet()) {
            if (!read.contains(key)) {
                throw new BadSetting(
                        key,
                        "unknown setting",
                        read.isEmpty() ? "none, because its create method reads none" : String.join(", ", read));
            }
        }
    }

    boolean filesChanged() {
        return files.entrySet().stream()
                .anyMatch(file -> !FileStamp.of(file.getKey()).equals(file.getValue()));
    }

    @Override
    public String string(String key) {
        if (!values.containsKey(key)) {
            throw new BadSetting(key, "missing setting", "this key under settings");
        }
        return string(key, "");
    }

    @Override
    public String string(String key, String otherwise) {
        if (!created) {
            read.add(key);
        }
        Object value = values.get(key);
        if (value != null && !(value instanceof String)) {
            throw new BadSetting(key, "wrong type of setting", "a single value");
        }
        return value == null ? otherwise : (String) value;
    }

    @Override
    public long number(String key, long otherwise) {
        try {
            return Long.parseLong(string(key, Long.toString(otherwise)));
        } catch (NumberFormatException withValue) {
            throw new BadSetting(key, "invalid setting", "a whole number");
        }
    }

    @Override
    public boolean flag(String key, boolean otherwise) {
        try {
            return Scalars.bool().parse().value(string(key, Boolean.toString(otherwise)));
        } catch (Refused refused) {
            throw new BadSetting(key, "invalid setting", "true or false");
        }
    }

    @Override
    public Path file(String key) {
        Path file = use.settings().directory().resolve(string(key));
        files.computeIfAbsent(file, FileStamp::of);
        return file;
    }

    @Override
    public Map<String, Object> settings() {
        read.addAll(values.keySet());
        return values;
    }

    @Override
    public Runnable counter(String event) {
        if (created) {
            throw new IllegalStateException("counter() after create has returned (expected: within create)");
        }
        return stats.event(event)::increment;
    }

    @Override
    public void log(System.Logger.Level level, String message) {
        Level mapped = switch (level) {
            case ERROR -> Level.ERROR;
            case WARNING -> Level.WARN;
            case INFO -> Level.INFO;
            case DEBUG, TRACE, ALL, OFF -> Level.DEBUG;
        };
        if (LOG.isEnabledForLevel(mapped) && logBudget.tryTake(NanoClock.now())) {
            LOG.atLevel(mapped).log("{}: {}", use.label(), PluginFailure.oneLine(message));
        }
    }
}
