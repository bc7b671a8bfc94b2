package io.millrace.plugin;

import org.jspecify.annotations.NullMarked;

/** One filter's copy of a response head. Its edits apply when {@link HttpFilter#onResponse} returns. */
@NullMarked
public interface FilterResponse {
    /** Such as 200. */
    int status();

    /** The headers as the client would get them. */
    Headers headers();
}
