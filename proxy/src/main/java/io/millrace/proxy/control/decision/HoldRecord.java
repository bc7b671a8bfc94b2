package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.FailbackHold;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The record of a {@link FailbackHold}. Its subject is POOL/TIER. Its value is the share and then the hashes, with
 * {@code >} before those of successors and {@code !} before those of neighbors.
 */
@NullMarked
final class HoldRecord {

    static final RecordKind KIND = new RecordKind("hold");

    private HoldRecord() {}

    static RecordKey key(FailbackHold hold) {
        return KIND.key(hold.pool() + "/" + hold.tier());
    }

    /** Null ends the hold. */
    static Edit edit(RecordKey key, @Nullable FailbackHold hold) {
        return hold == null ? Edit.clear(key) : Edit.set(key, value(hold), null);
    }

    private static String value(FailbackHold hold) {
        return Stream.of(
                        Stream.of(String.valueOf(hold.parts())),
                        hold.servers().stream(),
                        hold.successors().stream().map(">"::concat),
                        hold.neighbors().stream().map("!"::concat))
                .flatMap(words -> words)
                .collect(Collectors.joining(" "));
    }

    /** Null for a record that this release does not understand. */
    static @Nullable FailbackHold parse(Decision decision) {
        String subject = decision.key().subject();
        int slash = subject.lastIndexOf('/');
        List<String> words = List.of(decision.value().split(" ", -1));
        try {
            return new FailbackHold(
                    subject.substring(0, Math.max(0, slash)),
                    Integer.parseInt(subject.substring(slash + 1)),
                    Integer.parseInt(words.getFirst()),
                    !decision.unused(),
                    hashes(words, ""),
                    hashes(words, ">"),
                    hashes(words, "!"));
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    private static List<String> hashes(List<String> words, String prefix) {
        return words.stream()
                .skip(1)
                .filter(word -> word.startsWith(prefix) && word.length() > prefix.length())
                .filter(word -> Character.isLetterOrDigit(word.charAt(prefix.length())))
                .map(word -> word.substring(prefix.length()))
                .toList();
    }
}
