package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.KeyOn;
import io.millrace.proxy.config.value.KeyOnType;
import java.time.Duration;
import java.util.List;

/** The keys of {@code table} of an affinity, and the rules about them. */
final class TableSpec {
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private static final Key<KeyOn<On>> ON = Key.required(
            "on",
            new KeyOnType<>(On.class, List.of(On.SOURCE, On.FLOW, On.TLS_SESSION)),
            "What identifies a client. Header and cookie values are also learned from responses");
    private static final Key<Duration> IDLE = Key.withDefault(
            "idle", Scalars.duration("1s", "30d"), "30m", "Expire a session after this long without use");
    private static final Key<Duration> LIFETIME =
            Key.optional("lifetime", Scalars.duration("1s", "365d"), "unlimited", "Maximum age of a session");
    private static final Key<Integer> SIZE = Key.withDefault(
            "size",
            Scalars.whole(1000, 16_000_000),
            "1000000",
            "Maximum number of sessions. A full table evicts sessions that were not used recently");

    static final Section SECTION =
            new Section(List.of(ON, IDLE, LIFETIME, SIZE)).withDefaults(DependentDefault.ordered(IDLE, LIFETIME));

    private TableSpec() {}

    static TableConfig build(Values table) {
        KeyOn<On> on = table.of(ON);
        return new TableConfig(on.on(), on.name(), table.of(IDLE), table.of(LIFETIME), table.of(SIZE));
    }

    /** The table that flows have by themselves; its sessions live as long as they do, but for a second at least. */
    static TableConfig ofFlows(Duration idle) {
        Duration own = idle.compareTo(SHORTEST) < 0 ? SHORTEST : idle;
        return new TableConfig(On.FLOW, null, own, null, SIZE.defaultValue());
    }

    static void check(Values table, Reading reading) {
        Durations.refuseAbove(table, IDLE, LIFETIME, reading);
    }

    /** By what clients are recognised; null when that was refused. */
    static Recognition recognitionOrNull(Values table) {
        KeyOn<On> on = table.of(ON);
        return on == null ? null : Recognition.of(on);
    }
}
