package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** The text of an htpasswd file, in the configuration. Variables are not expanded, and no message quotes a hash. */
@NullMarked
final class InlineUsersType implements ValueType<UsersFile> {

    private static final int MAX_LENGTH = 1 << 17;

    @Override
    public @Nullable UsersFile read(Node node, String path, Reading reading) {
        Spot spot = Spot.of(node, path);
        String text = NodeKind.text(node) ? ((ScalarNode) node).getValue() : "";
        if (text.isEmpty() || text.length() > MAX_LENGTH) {
            reading.refuse(spot, "not valid (expected: " + expected() + ")");
            return null;
        }
        UsersFile users = UsersFile.inline(text);
        users.problems().forEach(problem -> reading.refuse(spot, problem));
        return users;
    }

    @Override
    public String expected() {
        return "lines of user:hash as one text, at most 128 KiB";
    }

    @Override
    public Map<String, Object> schema() {
        return Map.of("type", "string", "minLength", 1, "maxLength", MAX_LENGTH);
    }
}
