package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Follows {@code .if}, {@code .elif}, {@code .else} and {@code .endif} in one file, as a current HAProxy would. */
@NullMarked
final class ConditionalBlocks {

    static final Set<String> KEYWORDS = Set.of(".if", ".elif", ".else", ".endif");

    private static final int[] VERSION = {3, 2};
    private static final int MAX_CONDITION_LENGTH = 1000;
    private static final Pattern PREDICATE = Pattern.compile("([a-z_]+)\\(([^(),]*)(?:,([^()]*))?\\)");
    private static final Pattern NUMBER = Pattern.compile("-?[0-9]+");

    private enum Branch {
        TAKEN,
        WAITING,
        DONE
    }

    private final Deque<Branch> open = new ArrayDeque<>();
    private final Map<String, String> environment;
    private boolean dependsOnUnset;
    private boolean dependsOnBuild;

    ConditionalBlocks(Map<String, String> environment) {
        this.environment = environment;
    }

    boolean skipping() {
        return !open.isEmpty() && open.peek() != Branch.TAKEN;
    }

    /** Whether a condition of the open blocks named a variable that is not set. */
    boolean dependsOnUnset() {
        return dependsOnUnset && !open.isEmpty();
    }

    /** Whether a condition of the open blocks tested HAProxy's version or features. */
    boolean dependsOnBuild() {
        return dependsOnBuild && !open.isEmpty();
    }

    boolean isClosed() {
        return open.isEmpty();
    }

    void follow(Directive line) throws ImportException {
        dependsOnUnset &= !open.isEmpty();
        dependsOnBuild &= !open.isEmpty();
        if (line.name().equals(".if")) {
            open.push(skipping() ? Branch.DONE : branch(line));
        } else if (open.isEmpty()) {
            throw new ImportException(line.file(), line.line(), line.name() + " without .if");
        } else {
            boolean waiting = open.pop() == Branch.WAITING;
            if (!line.name().equals(".endif")) {
                open.push(!waiting ? Branch.DONE : line.name().equals(".else") ? Branch.TAKEN : branch(line));
            }
        }
    }

    /** Replaces the predicates by 0 and 1, and then reduces the operators in the order of their precedence. */
    private Branch branch(Directive line) throws ImportException {
        dependsOnUnset |= String.join("", line.args()).indexOf(HaproxyLexer.UNSET) >= 0;
        String text = String.join("", line.args()).replaceAll(HaproxyLexer.UNSET + "\\{[.\\w]+}", "");
        if (text.length() <= MAX_CONDITION_LENGTH) {
            text = PREDICATE.matcher(text).replaceAll(call -> predicate(call.group(1), call.group(2), call.group(3)));
            text = NUMBER.matcher(text).replaceAll(number -> number.group().matches("-?0+") ? "0" : "1");
            for (String before = ""; !text.equals(before); ) {
                before = text;
                text = text.replaceAll("\\(([01])\\)", "$1").replace("!0", "1").replace("!1", "0");
                if (text.equals(before)) {
                    text = text.replace("1&&1", "1").replaceAll("0&&[01]|1&&0", "0");
                }
                if (text.equals(before)) {
                    text = text.replaceAll("(?<!&)(?:1\\|\\|[01]|0\\|\\|1)(?!&)", "1")
                            .replaceAll("(?<!&)0\\|\\|0(?!&)", "0");
                }
            }
        }
        if (!text.matches("[01]?")) {
            throw new ImportException(
                    line.file(), line.line(), "cannot evaluate this condition; keep only the branch that applies");
        }
        return text.equals("1") ? Branch.TAKEN : Branch.WAITING;
    }

    private String predicate(String name, String first, @Nullable String second) {
        dependsOnUnset |= name.equals("defined") && !environment.containsKey(first);
        dependsOnBuild |= !name.matches("defined|str.*");
        Boolean holds = switch (name) {
            case "defined" -> environment.containsKey(first);
            case "streq" -> first.equals(second);
            case "strneq" -> !first.equals(second);
            case "strstr" -> second != null && first.contains(second);
            case "feature" -> !first.contains("QUIC");
            case "enabled", "openssl_version_atleast", "ssllib_name_startswith" -> true;
            case "openssl_version_before" -> false;
            case "version_atleast" -> isReached(first);
            case "version_before" -> !isReached(first);
            default -> null;
        };
        return holds == null ? "?" : holds ? "1" : "0";
    }

    private static boolean isReached(String version) {
        Matcher parts = Pattern.compile("([0-9]{1,4})\\.([0-9]{1,4})").matcher(version + ".0");
        return parts.lookingAt()
                && Arrays.compare(
                                new int[] {Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2))}, VERSION)
                        <= 0;
    }
}
