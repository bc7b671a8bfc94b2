package io.millrace.proxy.backend.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.simulation.Yardstick.Effect;
import io.millrace.proxy.backend.simulation.Yardstick.Result;
import java.util.List;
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
        assertThat(results)
                .anyMatch(Result::healthy)
                .anyMatch(result -> result.overload().gain() > 0.1);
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
        List<Effect> defaults = results.stream().map(Result::defaults).toList();
        List<Effect> overload = results.stream().map(Result::overload).toList();
        print("defaults", defaults);
        print("overload", overload);
        assertThat(results).filteredOn(Result::touched).isEmpty();
        assertThat(defaults).filteredOn(Effect::harmed).hasSizeLessThanOrEqualTo(Math.ceilDiv(results.size(), 100));
        assertThat(overload).filteredOn(Effect::harmed).hasSizeLessThanOrEqualTo(Math.ceilDiv(3 * results.size(), 100));
        assertThat(results).filteredOn(Result::far).hasSizeLessThan(1 + results.size() * 12 / 100);
    }

    /** The mean is of the first stream, because checking only the harmed worlds would raise it. */
    private static void print(String setting, List<Effect> effects) {
        System.out.printf(
                "%s: mean %+.2f points, worst %+.1f%n",
                setting,
                100 * effects.stream().mapToDouble(Effect::gain).average().orElseThrow(),
                100 * effects.stream().mapToDouble(Effect::checkedGain).min().orElseThrow());
        double[] bounds = {-1, -0.1, -0.05, -Yardstick.HARM, Yardstick.HARM, 0.1, 1};
        for (int i = 1; i < bounds.length; i++) {
            double low = bounds[i - 1];
            double high = bounds[i];
            long count = effects.stream()
                    .mapToDouble(Effect::checkedGain)
                    .filter(each -> each >= low && each < high)
                    .count();
            System.out.printf("%s, %+.0f to %+.0f points: %d%n", setting, 100 * low, 100 * high, count);
        }
        double[] latencies =
                effects.stream().mapToDouble(Effect::latency).sorted().toArray();
        for (int percent : new int[] {1, 5, 50, 95, 99}) {
            System.out.printf(
                    "%s, latency at percentile %d: x%.2f%n",
                    setting, percent, latencies[latencies.length * percent / 100]);
        }
    }
}
