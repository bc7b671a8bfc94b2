package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The paths that backends may take a request path for.
 *
 * <p>Servers differ in which clean-up steps they apply and in which order, and a request may pass through several. So
 * a reading is the result of any sequence of the known steps.
 */
@NullMarked
final class PathReadings {
    private static final int MAX_READINGS = 512;
    private static final int MAX_BYTES = 128 * 1024;

    private static final Pattern PARAMETERS = Pattern.compile(";[^/]*+");
    private static final Pattern SLASHES = Pattern.compile("//++");
    private static final Pattern SUFFIX = Pattern.compile("[;?#\\x00].*+");
    private static final Pattern AUTHORITY = Pattern.compile("^//++[^/]*+/?");

    private static final List<UnaryOperator<String>> STEPS = List.of(
            PathReadings::decodeUnreserved,
            path -> decode(path, octet -> octet == '/'),
            // Other octets have one spelling only: they cannot stand in a request target without an escape.
            path -> decode(path, octet -> octet == 0 || (octet > ' ' && octet < 0x7f && octet != '/')),
            path -> path.replace('\\', '/'),
            // Servlet containers remove the parameters of each segment.
            path -> PARAMETERS.matcher(path).replaceAll(""),
            path -> SLASHES.matcher(path).replaceAll("/"),
            PathReadings::removeDotSegments,
            // A decoded path that is parsed again ends at the first delimiter.
            path -> SUFFIX.matcher(path).replaceFirst(""),
            // A URL parser takes //name for a host.
            path -> AUTHORITY.matcher(path).replaceFirst("/"));

    private PathReadings() {}

    /** Whether no step can change {@code bytes[start, end)}. Allocates nothing. */
    static boolean isPlain(byte[] bytes, int start, int end) {
        byte previous = 0;
        for (int i = start; i < end; i++) {
            byte b = bytes[i];
            if (b == '%' || b == ';' || b == '\\' || (previous == '/' && (b == '/' || b == '.'))) {
                return false;
            }
            previous = b;
        }
        return true;
    }

    /** All readings of a path that begins with a slash, itself first; none if there are too many to examine. */
    static List<String> of(String path) {
        List<String> readings = new ArrayList<>(List.of(decode(path, octet -> false)));
        Set<String> seen = new HashSet<>(readings);
        int bytes = 0;
        for (int i = 0; i < readings.size(); i++) {
            for (UnaryOperator<String> step : STEPS) {
                String next = step.apply(readings.get(i));
                if (seen.add(next)) {
                    readings.add(next);
                    bytes += next.length();
                }
            }
            if (readings.size() > MAX_READINGS || bytes > MAX_BYTES) {
                return List.of();
            }
        }
        // Not every server keeps the final slash that a step leaves, as in /a/. or /a%2F.
        for (int i = path.endsWith("/") ? -1 : readings.size() - 1; i >= 0; i--) {
            String reading = readings.get(i);
            if (reading.length() > 1 && reading.endsWith("/")) {
                readings.add(reading.substring(0, reading.length() - 1));
            }
        }
        return List.copyOf(readings);
    }

    static String decodeUnreserved(String path) {
        return decode(path, NormalPath::isUnreserved);
    }

    static String decode(String path, IntPredicate wanted) {
        if (path.indexOf('%') < 0) {
            return path;
        }
        byte[] bytes = path.getBytes(ISO_8859_1);
        return new String(bytes, 0, NormalPath.decode(bytes, 0, bytes.length, wanted, bytes), ISO_8859_1);
    }

    private static String removeDotSegments(String path) {
        byte[] bytes = path.getBytes(ISO_8859_1);
        return new String(bytes, 0, NormalPath.removeDotSegments(bytes, bytes.length), ISO_8859_1);
    }
}
