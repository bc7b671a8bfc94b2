package io.millrace.proxy.control.report;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The members that the response to a change has in addition to its own report. */
@NullMarked
public record ChangeReport(@Nullable DeliveryReport delivery, List<String> warnings) {}
