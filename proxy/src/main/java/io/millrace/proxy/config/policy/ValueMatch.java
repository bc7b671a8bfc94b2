package io.millrace.proxy.config.policy;

import com.google.re2j.Pattern;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A condition on a header or query parameter. Without values and regex, only its presence counts.
 *
 * @param values one occurrence must have one of these as its {@code part}
 * @param ignoreCase of the ASCII letters in {@code values}
 * @param items whether each comma-separated item of a value counts as an occurrence
 * @param regex must be found in one occurrence
 * @param present false if the request must not have the header or parameter
 */
@NullMarked
public record ValueMatch(
        String name,
        List<String> values,
        TextPart part,
        boolean ignoreCase,
        boolean items,
        @Nullable Pattern regex,
        boolean present) {}
