package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Variables;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * The name of a file, absolute or from the folder of the configuration file. It is taken for a secret, which no static
 * route serves, unless its key has the type {@link #servable}.
 */
public final class FileType implements ValueType<FileRef> {
    private static final int MAX_PATH = 4096;
    private static final ScalarType<String> NAME = Scalars.text(
                    "a file path, absolute or relative to the configuration file",
                    MAX_PATH,
                    "[^\\x00-\\x1f\\x7f]+",
                    text -> text)
            .expanding(Variables.Scope.START);

    private final boolean servable;
    private final boolean unread;

    /** No file of the same name stands beside the included file, which would be worth a warning. */
    private record NoSibling(Path sibling) implements Reading.Step {
        @Override
        public boolean holds(Reading reading) {
            return !Files.exists(sibling);
        }
    }

    public FileType() {
        this(false, false);
    }

    private FileType(boolean servable, boolean unread) {
        this.servable = servable;
        this.unread = unread;
    }

    /** For a file or directory that has no secrets, such as an error page or a document root. */
    public static FileType servable() {
        return new FileType(true, false);
    }

    /** For a file that nothing looks at to read or build the settings, so that a reload may keep them. */
    public FileType unread() {
        return new FileType(servable, true);
    }

    @Override
    public FileRef read(Node node, String path, Reading reading) {
        String name = NAME.read(node, path, reading);
        Spot spot = Spot.of(node, path);
        if (name != null && Variables.occurAfterStart(((ScalarNode) node).getValue())) {
            reading.warn(spot, "${...} stays as written: in a file path, a variable is expanded only at the start");
        }
        try {
            FileRef file = name == null ? null : new FileRef(resolve(name, spot, reading), reading.origin(spot));
            if (file != null && !servable) {
                reading.notePrivate(file.path());
            }
            return file;
        } catch (InvalidPathException unmappable) {
            reading.refuse(
                    spot,
                    "file name that this locale cannot encode (expected: ASCII, or a UTF-8 locale such as LC_ALL=C.UTF-8)");
            return null;
        }
    }

    /** The author of an included file may expect a path to start at that file. Then {@code root: .} would publish other sites. */
    private Path resolve(String name, Spot spot, Reading reading) {
        Path path = unread ? reading.besideUnread(name) : reading.beside(name);
        if (spot.file().equals(reading.currentFile())) {
            return path;
        }
        Path used = path.toAbsolutePath().normalize();
        Path sibling =
                Path.of(spot.file()).resolveSibling(name).toAbsolutePath().normalize();
        if (used.equals(sibling)) {
            return path;
        }
        String message = Refused.quoted(name) + " is " + Refused.printable(used + ", not " + sibling)
                + ", because relative paths start at the main file";
        if (reading.besideUnread("").toAbsolutePath().normalize().startsWith(used)) {
            reading.refuse(spot, message + " (expected: a directory without the main file, or an absolute path)");
        } else if (Files.exists(sibling)) {
            reading.warn(spot, message);
        } else {
            reading.repeatably(new NoSibling(sibling));
        }
        return path;
    }

    @Override
    public String expected() {
        return NAME.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return NAME.schema();
    }
}
