package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Lifetime;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Who has been told of which certificate, or list of revoked ones, that it ends soon: once 30, 14 and 7 days before, in the last third of its
 * time at the earliest, and when it is over.
 *
 * <p>Threading: one thread at a time. Time: the time of day, as an argument; where it jumps back, what was told is not told again.
 *
 * <p>Why these days: what renews itself does so about 30 days before its end, so the first warning tells that it did not; the others
 * leave a week or two for what takes people and forms. Why the last third: what is made for a week is renewed after some days, and nobody is
 * to be told each time.
 */
final class ExpiryWarnings {

    /** A shortcut that allocates nothing, because each certificate is looked at every second. */
    private static final long FAR_SECONDS =
            Duration.ofDays(Stage.MONTH.days + 1).toSeconds();

    private final Map<Key, Stage> told = new HashMap<>();

    /** How near the end is. */
    private enum Stage {
        FAR(Long.MAX_VALUE),
        MONTH(30),
        FORTNIGHT(14),
        WEEK(7),
        OVER(0);

        private final long days;

        Stage(long days) {
            this.days = days;
        }

        static Stage of(Duration left, Duration whole) {
            Stage stage = FAR;
            // Duration divides and multiplies with BigDecimal, and this runs every second for every certificate.
            if (left.plus(left).plus(left).compareTo(whole) > 0) {
                return stage;
            }
            for (Stage later : values()) {
                if (later != FAR && left.compareTo(Duration.ofDays(later.days)) <= 0) {
                    stage = later;
                }
            }
            return stage;
        }
    }

    private record Key(FromFiles.Owner owner, String file, Instant end) {}

    /**
     * The line to log now; null when nothing is to be said, or was said before.
     *
     * @param owner who uses the file
     */
    String dueOrNull(FromFiles.Owner owner, Lifetime lifetime, Instant now) {
        if (lifetime.end().getEpochSecond() - now.getEpochSecond() > FAR_SECONDS) {
            return null;
        }
        Duration left = Duration.between(now, lifetime.end());
        Stage stage = Stage.of(left, Duration.between(lifetime.begin(), lifetime.end()));
        if (stage == Stage.FAR) {
            return null;
        }
        Key key = new Key(owner, lifetime.file(), lifetime.end());
        Stage before = told.getOrDefault(key, Stage.FAR);
        if (stage.compareTo(before) <= 0) {
            return null;
        }
        told.put(key, stage);
        String when = stage == Stage.OVER ? "has expired" : "expires in " + days(left);
        return owner + ": " + subject(lifetime) + " " + when + ", on " + lifetime.end();
    }

    private static String subject(Lifetime lifetime) {
        String what = lifetime.file() + " (" + lifetime.subject() + ")";
        return switch (lifetime.of()) {
            case CERTIFICATE -> "the certificate " + what;
            case CRL ->
                "the list of revoked certificates " + what + ", without which all of its authority are refused,";
        };
    }

    private static String days(Duration left) {
        long days = left.toDays();
        return days == 0 ? "less than a day" : days + (days == 1 ? " day" : " days");
    }

    /** Forgets those of owners that are there no more. */
    void retain(Collection<FromFiles.Owner> owners) {
        told.keySet().removeIf(key -> !owners.contains(key.owner()));
    }
}
