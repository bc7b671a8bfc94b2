package io.millrace.proxy.feature.policy.compression;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Reads an {@code Accept-Encoding} header (RFC 9110 section 12.5.3). */
@NullMarked
final class AcceptEncoding {

    private static final double UNLISTED = -1;

    private AcceptEncoding() {}

    /** Whether the client takes gzip, and does not prefer {@code identity} to it. */
    static boolean wantsGzip(String header) {
        double gzip = UNLISTED;
        double any = UNLISTED;
        double identity = UNLISTED;
        for (String item : header.toLowerCase(Locale.ROOT).split(",", -1)) {
            int semicolon = item.indexOf(';');
            double quality =
                    semicolon < 0 ? 1 : quality(item.substring(semicolon + 1).strip());
            switch ((semicolon < 0 ? item : item.substring(0, semicolon)).strip()) {
                case "gzip", "x-gzip" -> gzip = quality;
                case "*" -> any = quality;
                case "identity" -> identity = quality;
                default -> {}
            }
        }
        double wanted = gzip < 0 ? any : gzip;
        return wanted > 0 && wanted >= identity;
    }

    /** A weight that cannot be read counts as a refusal, since an uncompressed response is always safe. */
    private static double quality(String parameter) {
        try {
            double quality = parameter.startsWith("q=") ? Double.parseDouble(parameter.substring(2)) : 0;
            return quality >= 0 && quality <= 1 ? quality : 0;
        } catch (NumberFormatException invalid) {
            return 0;
        }
    }
}
