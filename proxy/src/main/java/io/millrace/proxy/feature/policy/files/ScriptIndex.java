package io.millrace.proxy.feature.policy.files;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code index} of a {@code fastcgi} action.
 *
 * @param names the scripts and files to try in a directory, in order
 * @param front the path of the front controller, which gets the requests for missing files; null for none
 * @param exclusive whether no other script may run
 * @param passesPath whether the front controller gets the path as PATH_INFO
 * @param query goes before the request's query for the front controller, with {@link #PATH} for the path
 */
@NullMarked
record ScriptIndex(List<String> names, @Nullable String front, boolean exclusive, boolean passesPath, String query) {

    /** The request's path without its first slash. */
    static final String PATH = "$1";

    static final String OFF = "off";

    /** Whether an entry says what happens to other requests, and so must be the last. */
    static boolean isEnding(String entry) {
        return entry.equals(OFF) || entry.contains("/");
    }

    static ScriptIndex of(List<String> entries) {
        List<String> names = entries.stream().filter(entry -> !isEnding(entry)).toList();
        String ending = isEnding(entries.getLast())
                ? entries.getLast()
                : names.stream()
                        .filter(name -> name.endsWith(SourceFiles.SCRIPT_ENDING))
                        .map(name -> "/" + name)
                        .findFirst()
                        .orElse(OFF);
        if (ending.equals(OFF)) {
            return new ScriptIndex(names, null, false, false, "");
        }
        String[] target = ending.substring(ending.indexOf('/')).split("\\?", 2);
        return new ScriptIndex(
                names,
                target[0].replace("/" + PATH, ""),
                ending.startsWith("="),
                target[0].endsWith(PATH),
                target.length > 1 ? target[1] : "");
    }

    String describe() {
        return (names.isEmpty() ? "" : ", index " + String.join(" ", names))
                + (front == null ? "" : (exclusive ? ", only " : ", else ") + front)
                + (passesPath ? "/" + PATH : "")
                + (query.isEmpty() ? "" : "?" + query);
    }
}
