package io.millrace.healthcheck.link;

import io.millrace.healthcheck.schedule.Check;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A link as health decisions see it.
 *
 * @param check the link's own check, whose target is reached over the link; null for none
 * @param limits apply to that check
 * @param holdDown how long the link must work again before traffic returns to it
 */
@NullMarked
public record LinkPlan(String name, @Nullable Check check, QualityLimits limits, Duration holdDown) {}
