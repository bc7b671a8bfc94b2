package io.millrace.proxy.feature.acme;

import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Let's Encrypt's limit on new certificates for one registered domain. */
@NullMarked
final class WeeklyLimit {
    private static final int CERTIFICATES = 50;

    /** Two labels, or three under a suffix such as co.uk. A warning does not justify the Public Suffix List. */
    private static final Pattern DOMAIN =
            Pattern.compile("[^.]+\\.(?:(?:ac|co|com|edu|go|gov|ne|net|or|org)\\.[a-z]{2}|[^.]+)$");

    private WeeklyLimit() {}

    /** One warning for each domain with too many of these distinct names. */
    static List<String> warnings(Collection<String> names) {
        return names.stream()
                .collect(Collectors.groupingBy(WeeklyLimit::domain, TreeMap::new, Collectors.counting()))
                .entrySet()
                .stream()
                .filter(domain -> domain.getValue() > CERTIFICATES)
                .map(domain -> domain.getValue() + " names are in " + domain.getKey() + ", and Let's Encrypt issues "
                        + CERTIFICATES + " new certificates a week for a domain, so some may wait for days (expected:"
                        + " a wildcard, or at most " + CERTIFICATES + " new names a week)")
                .toList();
    }

    private static String domain(String name) {
        Matcher domain = DOMAIN.matcher(name);
        return domain.find() ? domain.group() : name;
    }
}
