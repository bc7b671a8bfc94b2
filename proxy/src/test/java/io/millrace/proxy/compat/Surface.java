package io.millrace.proxy.compat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One public interface of the program, as subjects (a class, a command, a metric) with facts about each.
 *
 * <p>A later version may add subjects and facts but not remove any. Requirements work the other way round: a released
 * subject may lose a requirement but not gain one.
 */
final class Surface {
    private static final String INDENT = "  ";
    private static final String REQUIRES = "requires ";

    private final Map<String, Set<String>> subjects = new TreeMap<>();

    /** Reads the format of {@link #text()}. */
    static Surface parse(String text) {
        Surface surface = new Surface();
        String subject = "";
        for (String line : text.lines().toList()) {
            if (line.startsWith(INDENT)) {
                surface.add(subject, line.strip());
            } else {
                subject = line;
                surface.add(subject);
            }
        }
        return surface;
    }

    void add(String subject, String... facts) {
        subjects.computeIfAbsent(subject, unused -> new TreeSet<>()).addAll(List.of(facts));
    }

    /** Records something that users of the subject must supply, such as an abstract method or a mandatory key. */
    void require(String subject, String what) {
        add(subject, REQUIRES + what);
    }

    /** Lists the changes since {@code release} that would break its users. */
    List<String> breaksSince(Surface release) {
        List<String> breaks = new ArrayList<>();
        release.subjects.forEach((subject, released) -> {
            Set<String> current = subjects.get(subject);
            if (current == null) {
                breaks.add(subject + ": removed");
                return;
            }
            released.stream()
                    .filter(fact -> !fact.startsWith(REQUIRES) && !current.contains(fact))
                    .forEach(fact -> breaks.add(subject + ": lost " + fact));
            if (current.contains("object") && !released.contains("object")) {
                // The members of a mapping that the release did not accept here bind none of its users.
                return;
            }
            current.stream()
                    .filter(fact -> fact.startsWith(REQUIRES) && !released.contains(fact))
                    .forEach(fact -> breaks.add(subject + ": now " + fact));
        });
        return breaks;
    }

    /** One line for each subject, followed by one indented line for each of its facts. */
    String text() {
        StringBuilder text = new StringBuilder();
        subjects.forEach((subject, facts) -> {
            text.append(subject).append('\n');
            facts.forEach(fact -> text.append(INDENT).append(fact).append('\n'));
        });
        return text.toString();
    }
}
