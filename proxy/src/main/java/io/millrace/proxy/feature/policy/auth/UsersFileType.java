package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** The path of an htpasswd file. The file is read with the configuration, so {@code check} reports its problems. */
@NullMarked
final class UsersFileType implements ValueType<UsersFile> {
    private static final FileType PATH = new FileType();

    @Override
    public @Nullable UsersFile read(Node node, String path, Reading reading) {
        FileRef file = PATH.read(node, path, reading);
        if (file == null) {
            return null;
        }
        UsersFile users = UsersFile.read(file.path());
        Spot spot = Spot.of(node, path);
        users.problems().forEach(problem -> reading.refuse(spot, Refused.printable(file + ": " + problem)));
        if (users.problems().isEmpty() && users.size() == 0) {
            reading.warn(spot, Refused.printable(file + " has no users, so nobody can log in"));
        }
        return users;
    }

    @Override
    public String expected() {
        return PATH.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return PATH.schema();
    }
}
