package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.schema.FileLimits;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.SecretFileType;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The content of an htpasswd file: lines of {@code user:hash}, with optional {@code :comment}.
 *
 * @param users those of the valid lines; none if the file cannot be read
 * @param hashes of these users, in the order of the file
 * @param problems one for each invalid line; they quote no hash or password
 */
@NullMarked
record UsersFile(Path path, Map<String, PasswordHash> users, List<PasswordHash> hashes, List<String> problems) {
    private static final int MAX_KIBIBYTES = FileLimits.listKibibytes(4096);
    private static final int MAX_PROBLEMS = 5;

    /** Every route that names a file reads it. They share the result, or the heap would hold a copy for each. */
    private static final Map<UsersFile, WeakReference<UsersFile>> IN_USE = new WeakHashMap<>();

    /** Blocks on the disk. */
    public static UsersFile read(Path path) {
        try {
            return shared(parse(path, SecretFileType.text(path, MAX_KIBIBYTES)));
        } catch (IllegalArgumentException unreadable) {
            return new UsersFile(path, Map.of(), List.of(), List.of(String.valueOf(unreadable.getMessage())));
        }
    }

    /** Users that are written in the configuration. Their path is empty. */
    static UsersFile inline(String text) {
        return shared(parse(Path.of(""), text));
    }

    boolean isInline() {
        return path.toString().isEmpty();
    }

    private static UsersFile shared(UsersFile read) {
        synchronized (IN_USE) {
            UsersFile known = IN_USE.computeIfAbsent(read, WeakReference::new).get();
            return known == null ? read : known;
        }
    }

    static UsersFile parse(Path path, String text) {
        Map<String, PasswordHash> users = new LinkedHashMap<>();
        List<String> problems = new ArrayList<>();
        Iterator<String> lines = text.lines().iterator();
        for (int number = 1; lines.hasNext(); number++) {
            String line = lines.next().strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            String[] parts = line.split(":", 3);
            String user = parts[0];
            PasswordHash hash = parts.length < 2 ? null : PasswordHash.parse(parts[1]);
            String problem = null;
            if (parts.length < 2 || user.isEmpty() || user.chars().anyMatch(Character::isISOControl)) {
                problem = "not valid (expected: user:hash, as htpasswd -B writes it)";
            } else if (hash == null) {
                problem = "unsupported password hash of user " + Refused.quoted(user)
                        + " (expected: bcrypt with a cost up to 17, apr1 or SHA-2 crypt; set the password again with"
                        + " htpasswd -B FILE USER)";
            } else if (users.putIfAbsent(user, hash) != null) {
                problem = "duplicate user " + Refused.quoted(user) + " (expected: one line for each user)";
            }
            if (problem != null && problems.size() < MAX_PROBLEMS) {
                problems.add("line " + number + ": " + problem);
            }
        }
        return new UsersFile(path, users, List.copyOf(users.values()), List.copyOf(problems));
    }

    public int size() {
        return hashes.size();
    }
}
