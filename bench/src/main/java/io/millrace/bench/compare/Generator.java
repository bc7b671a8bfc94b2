package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.load.LoadMain;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The load generator of this module, in a process of its own: at a fixed rate, or in a closed loop. */
record Generator(int core) {
    private static final String PROGRAM = LoadMain.class.getName();
    private static final int WARMUP_SECONDS = 3;

    /** Those of {@code bench/load}. */
    private static final List<String> FLAGS = List.of(
            "-XX:+UseSerialGC",
            "-Xmx512m",
            "-Xmn128m",
            "-XX:+PerfDisableSharedMem",
            "-Dio.netty.leakDetection.level=disabled",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
            "-Dio.netty.tryReflectionSetAccessible=true");

    private static final List<String> NATIVE_FLAGS = List.of(
            "--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED", "-Dio.netty.noUnsafe=false");

    /** The optimizing compiler would take the generator's core for tens of milliseconds, which would count as latency. */
    private static final List<String> STEADY_FLAGS = List.of("-XX:TieredStopAtLevel=1");

    private static final Map<String, Figure> FIGURES = Map.of(
            "p50Micros", Figure.P50_MICROS,
            "p99Micros", Figure.P99_MICROS,
            "p999Micros", Figure.P999_MICROS,
            "maxMicros", Figure.MAX_MICROS,
            "lateP99Micros", Figure.LATE_P99_MICROS,
            "rateAsked", Figure.RATE_ASKED);

    private static final ObjectMapper JSON = new ObjectMapper();

    /** As fast as that traffic goes, each next request when an answer is complete. */
    Load closedLoop(Traffic traffic, int port, int seconds) {
        return run(traffic, port, seconds, List.of(), List.of("--closed"));
    }

    /** At a fixed rate, whatever the proxy does. */
    Load fixedRate(Traffic traffic, int port, int seconds, int perSecond) {
        return run(traffic, port, seconds, STEADY_FLAGS, List.of("--rate", Integer.toString(perSecond)));
    }

    private Load run(Traffic traffic, int port, int seconds, List<String> flags, List<String> pace) {
        List<String> command = command(traffic, port, seconds, flags);
        command.addAll(pace);
        command.addAll(List.of("--warmup", Integer.toString(WARMUP_SECONDS)));
        return parse(Commands.output(seconds + WARMUP_SECONDS + 30L, command));
    }

    /** The command of a process that opens those connections, has one request answered on each, and keeps them until its input ends. */
    List<String> holding(Traffic traffic, int port, int atMostSeconds) {
        List<String> command = command(traffic, port, atMostSeconds, List.of());
        command.add("--hold");
        return command;
    }

    private List<String> command(Traffic traffic, int port, int seconds, List<String> flags) {
        String java = ProcessHandle.current().info().command().orElse("java");
        List<String> command = new ArrayList<>(List.of(java));
        command.addAll(FLAGS);
        command.addAll(flags);
        command.addAll(NATIVE_FLAGS);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), PROGRAM));
        command.addAll(traffic.options());
        command.addAll(List.of("--target", "127.0.0.1:" + port, "--seconds", Integer.toString(seconds), "--json"));
        return Commands.pinned(core, command);
    }

    /** The JSON line in what the generator printed. Errors: {@link CannotCompare} when there is none. */
    static Load parse(String output) {
        String line = output.lines()
                .filter(each -> each.startsWith("{"))
                .findFirst()
                .orElseThrow(() -> new CannotCompare("the load generator printed no result:\n" + output));
        try {
            JsonNode result = JSON.readTree(line);
            Map<Figure, Double> figures = new EnumMap<>(Figure.class);
            FIGURES.forEach((key, figure) -> {
                if (result.hasNonNull(key)) {
                    figures.put(figure, result.get(key).asDouble(0));
                }
            });
            if (result.hasNonNull("heldRate")) {
                figures.put(Figure.HELD, result.get("heldRate").asBoolean(false) ? 1.0 : 0.0);
            }
            Map<String, Long> errors = new LinkedHashMap<>();
            result.path("errors")
                    .properties()
                    .forEach(
                            error -> errors.put(error.getKey(), error.getValue().asLong(0)));
            long completed = result.path("completed").asLong(0);
            return new Load(
                    completed,
                    result.path("answeredInAll").asLong(completed),
                    result.path("seconds").asDouble(0),
                    errors,
                    figures);
        } catch (JacksonException e) {
            throw new CannotCompare("the load generator printed what is no JSON: " + line);
        }
    }
}
