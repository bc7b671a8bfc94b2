package io.millrace.proxy.traffic.route;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What follows from the other ways in which a backend may read the host and path of a request.
 *
 * @param refused whether a reading could escape a check of its route
 * @param targets else the other routes that the readings match, each once; their rate limits apply too
 */
@NullMarked
public record OtherReadings<T>(boolean refused, List<T> targets) {}
