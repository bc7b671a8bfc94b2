package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.store.StateDirectory;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The directory in which overrides and failback holds are stored. */
@NullMarked
public record StateReport(
        String directory,

        @JsonPropertyDescription("Why it cannot be written, and which of its files cannot be used")
        List<String> problems) {

    public static @Nullable StateReport of(@Nullable StateDirectory directory) {
        return directory == null ? null : new StateReport(directory.path().toString(), directory.problems());
    }
}
