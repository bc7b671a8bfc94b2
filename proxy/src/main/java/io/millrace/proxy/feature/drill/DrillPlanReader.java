package io.millrace.proxy.feature.drill;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.schema.ConfigFile;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.schema.YamlEncoding;
import io.millrace.proxy.config.schema.YamlTree;
import io.millrace.proxy.config.spec.UnixSocketSpec;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.feature.capacity.DrillTarget;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** Reads a {@link DrillPlan} from YAML, and reports all mistakes at once with line and column. */
@NullMarked
public final class DrillPlanReader {

    /** As JSON it must fit into a request to the admin API. */
    private static final int MAX_CHARS = 32 * 1024;

    private static final int MAX_TARGETS = 256;

    static final Key<String> POOL =
            Key.optional("pool", literal(Scalars.name("a pool")), "all", "The pool of the target");
    static final Key<String> ZONE = Key.optional("zone", literal(Scalars.name("a zone")), "none", "The zone to fail");
    static final Key<InetSocketAddress> ENDPOINT = Key.optional(
            "endpoint", literal(UnixSocketSpec.orUnix(Addresses.poolEndpoint())), "none", "The endpoint to fail");
    static final Key<String> ADDRESS_POOL = Key.optional(
            "address-pool", literal(Scalars.name("an address pool")), "none", "The DNS address pool to fail");
    static final Key<String> LINK = Key.optional("link", literal(Scalars.name("a link")), "none", "The link to fail");
    static final Key<String> NODE =
            Key.optional("node", literal(Scalars.name("a node")), "none", "The cluster node that reports unready");
    private static final List<Key<?>> TARGET_KEYS = List.of(ZONE, POOL, ENDPOINT, ADDRESS_POOL, LINK, NODE);

    private static final Key<Double> ERROR_RATE = Key.required(
            "error-rate", literal(Portions.finePercent()), "Share of failed requests above which the drill ends");
    private static final Key<Duration> WINDOW = Key.withDefault(
            "window", literal(Scalars.duration("1s", "10m")), "10s", "Time over which the rate is taken");

    private static final Key<Duration> DETECTED = timeLimit("detected-within");
    private static final Key<Duration> MOVED = timeLimit("traffic-moved-within");
    private static final Key<Duration> RETURNED = timeLimit("traffic-returned-within");
    private static final Key<Integer> FAILED_REQUESTS = Key.optional(
            "failed-requests", literal(Scalars.whole(0, 1_000_000_000)), "none", "Most requests that may fail");

    private static final Key<String> NAME =
            Key.withDefault("name", literal(Scalars.name("a drill")), "drill", "For events");
    private static final Key<List<Located<Values>>> FAIL =
            Key.required("fail", ListType.of("targets", new Section(TARGET_KEYS), 1, MAX_TARGETS), "What fails");
    static final Key<DrillPlan.Depth> DEPTH =
            Key.withDefault("depth", literal(Scalars.oneOf(DrillPlan.Depth.class)), "state", "How the targets fail");
    private static final Key<Duration> DURATION =
            Key.withDefault("duration", literal(Scalars.duration("1s", "72h")), "5m", "When the drill ends by itself");
    private static final Key<Values> ABORT =
            Key.optional("abort", new Section(List.of(ERROR_RATE, WINDOW)), "none", "When the drill ends early");
    private static final Key<Values> EXPECT =
            Key.section("expect", new Section(List.of(DETECTED, MOVED, RETURNED, FAILED_REQUESTS)), "What must hold");
    private static final Section ROOT = new Section(List.of(NAME, FAIL, DEPTH, DURATION, ABORT, EXPECT));

    private DrillPlanReader() {}

    /** A plan with mistakes. The message has one line for each. */
    public static final class InvalidPlanException extends Exception {
        private static final long serialVersionUID = 1L;

        private InvalidPlanException(Reading reading) {
            super(String.join(
                    "\n",
                    reading.problems().stream().map(ConfigProblem::toString).toList()));
        }
    }

    /** The author of a plan may not be allowed to know the node's environment variables. */
    private static <T> ScalarType<T> literal(ScalarType<T> type) {
        return type.expanding(Variables.Scope.NOWHERE);
    }

    private static Key<Duration> timeLimit(String name) {
        return Key.optional(name, literal(Scalars.duration("1ms", "24h")), "none", "Longest time that passes");
    }

    /** The text of a plan file. */
    public static String text(Path file) throws InvalidPlanException {
        Reading reading = new Reading(file.toString(), Map.of());
        byte[] bytes = ConfigFile.bytesOrNull(file, "a drill plan", reading);
        String text = bytes == null ? null : YamlEncoding.decode(bytes, reading);
        if (text == null || !fits(text, reading)) {
            throw new InvalidPlanException(reading);
        }
        return text;
    }

    private static boolean fits(String text, Reading reading) {
        if (text.length() > MAX_CHARS) {
            reading.refuseFile("too long (expected: a drill plan of at most " + MAX_CHARS + " characters)");
        }
        return text.length() <= MAX_CHARS;
    }

    /**
     * Reads a plan.
     *
     * @param names what the targets must be among; null to accept any
     */
    public static DrillPlan read(String fileName, String text, @Nullable DrillNames names) throws InvalidPlanException {
        Reading reading = new Reading(fileName, Map.of());
        boolean fits = names == null || fits(text, reading);
        Node root = fits ? YamlTree.parseOrNull(text, ROOT, reading) : null;
        Values plan = root == null ? null : ROOT.read(root, "", reading);
        if (plan == null) {
            throw new InvalidPlanException(reading);
        }
        List<DrillTarget> targets = new ArrayList<>();
        for (Located<Values> item : plan.items(FAIL)) {
            DrillTarget target = item.value() == null ? null : target(item, reading);
            if (target != null && !targets.contains(target)) {
                targets.add(target);
                if (names != null) {
                    names.check(target, item, plan.of(DEPTH) == DrillPlan.Depth.PROBE, reading);
                }
            }
        }
        if (!reading.clean()) {
            throw new InvalidPlanException(reading);
        }
        Values abort = plan.of(ABORT);
        Values expect = plan.of(EXPECT);
        return new DrillPlan(
                plan.of(NAME),
                targets,
                plan.of(DEPTH),
                plan.of(DURATION),
                abort == null ? null : new DrillPlan.Abort(abort.of(ERROR_RATE), abort.of(WINDOW)),
                new DrillPlan.Expect(
                        expect.of(DETECTED), expect.of(MOVED), expect.of(RETURNED), expect.of(FAILED_REQUESTS)));
    }

    private static @Nullable DrillTarget target(Located<Values> item, Reading reading) {
        Values keys = item.value();
        List<Key<?>> given = TARGET_KEYS.stream().filter(keys::says).toList();
        if (given.stream().map(keys::of).anyMatch(Objects::isNull)) {
            return null;
        }
        if (given.equals(List.of(ZONE)) || given.equals(List.of(ZONE, POOL))) {
            return new DrillTarget.Zone(keys.of(POOL), keys.of(ZONE));
        }
        if (given.equals(List.of(POOL, ENDPOINT))) {
            return new DrillTarget.Endpoint(keys.of(POOL), keys.of(ENDPOINT));
        }
        if (given.equals(List.of(ADDRESS_POOL))) {
            return new DrillTarget.AddressPool(keys.of(ADDRESS_POOL));
        }
        if (given.equals(List.of(LINK))) {
            return new DrillTarget.Link(keys.of(LINK));
        }
        if (given.equals(List.of(NODE))) {
            return new DrillTarget.Node(keys.of(NODE));
        }
        Stream<String> names = given.stream().map(Key::name);
        reading.refuse(
                item.spot(),
                (given.isEmpty() ? "no target" : "not a target: " + String.join(" with ", names.toList()))
                        + " (expected: { zone }, { pool, zone }, { pool, endpoint }, { address-pool }, { link }"
                        + " or { node })");
        return null;
    }
}
