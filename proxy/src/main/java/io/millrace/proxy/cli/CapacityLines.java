package io.millrace.proxy.cli;

import io.millrace.proxy.feature.capacity.CapacityCheck;
import io.millrace.proxy.feature.capacity.CapacityText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl} prints about capacity. */
@NullMarked
final class CapacityLines {
    private CapacityLines() {}

    /** The lines for the response of {@code /capacity}. */
    static List<Line> of(CapacityCheck check) {
        return CapacityText.lines(check).stream().map(Line::plain).toList();
    }
}
