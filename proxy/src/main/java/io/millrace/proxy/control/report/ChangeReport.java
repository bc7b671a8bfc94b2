package io.millrace.proxy.control.report;

import org.jspecify.annotations.Nullable;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The members that the response to a change has in addition to its own report. */
@NullMarked
public record ChangeReport(@Nullable DeliveryReport delivery, List<String> warnings) {}
