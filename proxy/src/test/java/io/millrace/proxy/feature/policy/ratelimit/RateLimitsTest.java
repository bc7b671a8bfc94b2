package io.millrace.proxy.feature.policy.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RateLimitsTest {
    private static final Config CONFIG = TestNode.config(1, """
            listeners:
              - { name: web, bind: "127.0.0.1:0", protocol: http, rate-limit: { rate: 2/h }, routes: [ { respond: { status: 204 } } ] }
            """);

    /** A limit of one node needs no cluster and no thread. */
    private static RateLimits started() {
        RateLimits limits = new RateLimits(new ClusterLimits(null, () -> null, null, () -> 0), null);
        limits.prepare(CONFIG).commit().run();
        return limits;
    }

    private static Buckets buckets(RateLimits limits) {
        return limits.find("web", null, (RateLimitConfig)
                CONFIG.listeners().get(0).policies().all().iterator().next());
    }

    @Test
    void anUpgradeChargesEachOfManyKeysOnce() throws IOException {
        int keys = 25_000;
        RateLimits old = started();
        Buckets before = buckets(old);
        IntStream.range(0, keys).forEach(key -> before.take(key % 3, key));
        RateLimits successor = started();
        old.copy(successor::receive);
        old.pause(successor::receive);

        Buckets after = buckets(successor);
        assertThat(IntStream.range(0, keys)
                        .filter(key -> after.take(key % 3, key) == 0)
                        .count())
                .isEqualTo(keys);
        assertThat(IntStream.range(0, keys)
                        .filter(key -> after.take(key % 3, key) == 0)
                        .count())
                .isZero();
    }

    @Test
    void aDiscardedCheckpointReleasesItsBuckets() {
        RateLimits limits = started();
        Buckets first = buckets(limits);
        RollbackPart.Saved saved = limits.checkpoint();
        limits.prepare(
                        TestNode.config(
                                1,
                                "listeners: [ { name: other, bind: '127.0.0.1:0', protocol: http, routes: [ { respond: { status: 204 } } ] } ]"))
                .commit()
                .run();
        Runnable refuse = limits.prepare(CONFIG).abort();
        assertThat(buckets(limits)).isSameAs(first);
        refuse.run();

        saved.discard();
        limits.prepare(CONFIG).commit().run();
        assertThat(buckets(limits)).isNotSameAs(first);
    }
}
