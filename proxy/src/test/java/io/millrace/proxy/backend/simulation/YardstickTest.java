package io.millrace.proxy.backend.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.simulation.Yardstick.Result;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs generated worlds; see docs/internals/YARDSTICK.md. */
final class YardstickTest {
    private static final int SMALL_WORLD_REQUESTS = 3_000;

    @Test
    void aFewSmallWorldsComeToNoHarm() {
        List<Result> results = LongStream.iterate(1, seed -> seed + 1)
                .filter(seed -> {
                    World world = new World(seed);
                    return world.rate * world.endAt < SMALL_WORLD_REQUESTS && world.site.backends.size() < 10;
                })
                .limit(8)
                .mapToObj(Yardstick::measure)
                .toList();
        assertThat(results).anyMatch(Result::healthy).anyMatch(result -> result.overloadGain() > 0.1);
        assertThat(results).noneMatch(Result::touched).noneMatch(Result::harmed);
    }

    @Tag("overload")
    @Test
    void manyWorlds() {
        long first = Long.getLong("millrace.test.seed", 1);
        List<Result> results = LongStream.range(first, first + Integer.getInteger("millrace.test.worlds", 100))
                .parallel()
                .mapToObj(Yardstick::measure)
                .toList();
        results.stream()
                .filter(each -> each.touched() || each.harmed() || each.far())
                .forEach(System.out::println);
        System.out.printf(
                "%d worlds; %d of %d healthy ones touched; %d far from the best%n",
                results.size(),
                results.stream().filter(Result::touched).count(),
                results.stream().filter(Result::healthy).count(),
                results.stream().filter(Result::far).count());
        printGains("defaults", results, Result::defaultsGain);
        printGains("overload", results, Result::overloadGain);
        assertThat(results).filteredOn(Result::touched).isEmpty();
        assertThat(results).filteredOn(Result::harmed).hasSizeLessThan(1 + results.size() * 7 / 100);
        assertThat(results).filteredOn(Result::far).hasSizeLessThan(1 + results.size() * 12 / 100);
    }

    private static void printGains(String setting, List<Result> results, ToDoubleFunction<Result> gain) {
        double[] bounds = {-1, -0.1, -0.05, -Yardstick.HARM, Yardstick.HARM, 0.1, 1};
        for (int i = 1; i < bounds.length; i++) {
            double low = bounds[i - 1];
            double high = bounds[i];
            long count = results.stream()
                    .mapToDouble(gain)
                    .filter(each -> each >= low && each < high)
                    .count();
            System.out.printf("%s, %+.0f to %+.0f points: %d%n", setting, 100 * low, 100 * high, count);
        }
    }
}
