package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The usable lines of a Secret's htpasswd file. As in nginx, a user's first line counts, and affects no other user. */
@NullMarked
record SecretUsers(String text, List<String> problems) {

    private static final int MAX_LENGTH = 128 << 10;
    private static final int MAX_PROBLEMS = 3;

    /** A hash that would take more than some tenths of a second to verify. */
    private static final Pattern COSTLY_HASH = Pattern.compile("\\$2.\\$(?:1[3-9]|[2-9][0-9])\\$|\\$rounds=[0-9]{6}");

    record Read(ApiObject secret, boolean isMap) implements Inputs.Query<SecretUsers> {
        @Override
        public SecretUsers compute(Inputs inputs) {
            String file = isMap
                    ? secret.json()
                            .path("data")
                            .propertyStream()
                            .map(user -> user.getKey() + ":" + value(user.getKey()))
                            .collect(Collectors.joining("\n"))
                    : value("auth");
            if (file.length() > MAX_LENGTH) {
                return new SecretUsers("", List.of("it is too large (expected: at most 128 KiB)"));
            }
            Set<String> seen = new HashSet<>();
            List<String> usable = new ArrayList<>();
            List<String> problems = new ArrayList<>();
            List<String> lines = file.lines().map(String::strip).toList();
            for (int at = 0; at < lines.size(); at++) {
                String line = lines.get(at);
                if (line.isEmpty() || line.startsWith("#")) {
                    continue;
                }
                String problem =
                        seen.add(line.substring(0, line.indexOf(':') + 1)) ? problem(line) : "it repeats a user";
                if (problem == null) {
                    usable.add(line);
                } else if (problems.size() < MAX_PROBLEMS) {
                    problems.add("line " + (at + 1) + " is ignored: " + problem);
                }
            }
            return new SecretUsers(String.join("\n", usable), problems);
        }

        private String value(String key) {
            return new String(References.data(secret, key), StandardCharsets.UTF_8);
        }
    }

    private static @Nullable String problem(String line) {
        if (COSTLY_HASH.matcher(line).find()) {
            return "its hash is too slow (expected: a bcrypt cost up to 12, or under 100,000 rounds)";
        }
        try {
            Fragments.route(Map.of("pool", "any", "auth", Map.of("basic", Map.of("users", line))), PathForm.NORMALIZED);
            return null;
        } catch (InvalidException e) {
            return String.valueOf(e.getMessage()).replaceFirst(".*?line 1: ", "");
        }
    }
}
