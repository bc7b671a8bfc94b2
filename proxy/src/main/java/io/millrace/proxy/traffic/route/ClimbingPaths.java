package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Keeps a path with {@code ..} from the parts of a pool that no route leads to, whether or not a route is protected. */
@NullMarked
final class ClimbingPaths {

    private ClimbingPaths() {}

    /** Whether any reading of the path that was sent has the segment {@code ..}. Reuses a buffer of the request. */
    static boolean climbs(RouteRequest request) {
        byte[] path = request.scratch();
        int length = 0;
        for (int i = request.sentStart; i < request.sentEnd; i++) {
            path[length++] = request.bytes[i];
            // A decoded octet may complete another escape.
            while (length >= 3 && path[length - 3] == '%') {
                int high = Character.digit(path[length - 2], 16);
                int low = Character.digit(path[length - 1], 16);
                if (high < 0 || low < 0) {
                    break;
                }
                length -= 2;
                path[length - 1] = (byte) (high << 4 | low);
            }
        }
        for (int i = 0; i + 2 < length; i++) {
            if ((path[i] == '/' || path[i] == '\\')
                    && path[i + 1] == '.'
                    && path[i + 2] == '.'
                    && (i + 3 == length || "/\\;?#\0".indexOf(path[i + 3]) >= 0)) {
                return true;
            }
        }
        return false;
    }

    /** Whether {@code chosen} has a pool that some reading does not lead to. Too many readings count as such. */
    static <T> boolean leavesPool(HostRoutes<T> routes, RouteRequest request, Route<T> chosen, PathView form) {
        List<String> pools = pools(chosen);
        if (pools.isEmpty()) {
            return false;
        }
        List<String> readings = PathReadings.of(
                new String(request.bytes, request.sentStart, request.sentEnd - request.sentStart, ISO_8859_1));
        for (String reading : readings) {
            request.lookAtReading(form == PathView.RAW ? reading : PathReadings.decodeUnreserved(reading), form);
            if (!pools(routes.match(request)).containsAll(pools)) {
                return true;
            }
        }
        return readings.isEmpty();
    }

    private static List<String> pools(@Nullable Route<?> route) {
        return route == null || route.scope() == null
                ? List.of()
                : route.scope().pools();
    }
}
