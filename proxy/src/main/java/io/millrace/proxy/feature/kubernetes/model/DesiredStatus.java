package io.millrace.proxy.feature.kubernetes.model;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** What this controller reports in the status of an object. Write it as a record, so that equal ones cause no work. */
@NullMarked
public interface DesiredStatus {

    /**
     * The members of {@code status} to replace, as maps, lists and JSON values. They keep what others have written there.
     *
     * @param now the time for conditions that change
     */
    Map<String, Object> over(JsonNode current, String now);
}
