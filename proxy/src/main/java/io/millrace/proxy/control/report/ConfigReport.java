package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import java.util.Map;

/** The configuration in force. */
public record ConfigReport(
        String file,

        @JsonPropertyDescription("Hash of the file as it was loaded; the file may have changed since")
        String sha256,

        @JsonPropertyDescription("The file's content, with *** for each secret")
        Map<String, Object> configuration,

        @JsonPropertyDescription("Runtime overrides of the configuration")
        List<OverrideReport> overrides,

        @JsonPropertyDescription("Missing before the first reload")
        ReloadReport lastReload,

        @JsonPropertyDescription("The included files in their order, which sha256 and configuration cover too")
        List<String> included) {}
