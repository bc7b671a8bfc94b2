package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.control.admin.Json;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/** Warns of what an override overloads or leaves with nothing. Create it before the override is made. */
@NullMarked
public final class OverloadWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(OverloadWarnings.class);
    private static final int MAX_WARNINGS = 20;

    /** The peak may rise a little between the two predictions. */
    private static final double WORSE = 1.01;

    private final Supplier<WhatIf> whatIf;
    private final Map<String, Double> before = new HashMap<>();

    OverloadWarnings(Supplier<WhatIf> whatIf) {
        this.whatIf = whatIf;
        whatIf.get().present().findings().forEach(finding -> before.put(finding.subject(), severity(finding)));
    }

    private static double severity(Shortfall finding) {
        return Objects.requireNonNullElse(finding.utilization(), Double.POSITIVE_INFINITY);
    }

    /** The response to the override, with the member {@code warnings} if there are any. */
    ObjectNode addTo(Object report) {
        List<String> warnings = whatIf.get().present().findings().stream()
                .filter(finding -> severity(finding) > WORSE * before.getOrDefault(finding.subject(), 0.0))
                .limit(MAX_WARNINGS)
                .map(finding -> (finding.utilization() == null ? "" : "at peak demand, ") + finding.message())
                .toList();
        ObjectNode response = Json.tree(report);
        for (String warning : warnings) {
            LOG.info("admin: warning: {}", warning);
            response.withArrayProperty("warnings").add(warning);
        }
        return response;
    }
}
