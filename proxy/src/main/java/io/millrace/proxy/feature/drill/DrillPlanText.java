package io.millrace.proxy.feature.drill;

import io.millrace.proxy.feature.capacity.DrillTarget;
import java.time.Duration;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a {@link DrillPlan} as one line of ASCII YAML, which {@link DrillPlanReader} reads back. */
@NullMarked
public final class DrillPlanText {

    private final StringJoiner mapping = new StringJoiner(", ", "{", "}");

    private DrillPlanText() {}

    public static String of(DrillPlan plan) {
        DrillPlanText text = new DrillPlanText()
                .quoted("name", plan.name())
                .plain("fail", plan.fail().stream().map(DrillPlanText::target).toList())
                .plain("depth", plan.depth().name().toLowerCase(Locale.ROOT))
                .time("duration", plan.duration());
        DrillPlan.Abort abort = plan.abort();
        if (abort != null) {
            String rate = String.format(Locale.ROOT, "%.4f%%", 100 * abort.errorRate());
            text.plain("abort", new DrillPlanText().quoted("error-rate", rate).time("window", abort.window()));
        }
        DrillPlan.Expect expect = plan.expect();
        return text.plain(
                        "expect",
                        new DrillPlanText()
                                .time("detected-within", expect.detectedWithin())
                                .time("traffic-moved-within", expect.trafficMovedWithin())
                                .time("traffic-returned-within", expect.trafficReturnedWithin())
                                .plain("failed-requests", expect.failedRequests()))
                .toString();
    }

    private static DrillPlanText target(DrillTarget target) {
        DrillPlanText text = new DrillPlanText();
        if (target instanceof DrillTarget.Zone zone) {
            return text.quoted("pool", zone.pool()).quoted("zone", zone.zone());
        }
        if (target instanceof DrillTarget.Endpoint endpoint) {
            return text.quoted("pool", endpoint.pool())
                    .quoted("endpoint", DrillTarget.Endpoint.text(endpoint.address()));
        }
        if (target instanceof DrillTarget.AddressPool pool) {
            return text.quoted("address-pool", pool.name());
        }
        if (target instanceof DrillTarget.Node node) {
            return text.quoted("node", node.name());
        }
        return text.quoted("link", ((DrillTarget.Link) target).name());
    }

    private DrillPlanText plain(String key, @Nullable Object value) {
        if (value != null) {
            mapping.add(key + ": " + value);
        }
        return this;
    }

    /** Names and addresses contain no quotes. */
    private DrillPlanText quoted(String key, @Nullable String value) {
        return plain(key, value == null ? null : "'" + value + "'");
    }

    private DrillPlanText time(String key, @Nullable Duration value) {
        return plain(key, value == null ? null : value.toMillis() + "ms");
    }

    @Override
    public String toString() {
        return mapping.toString();
    }
}
