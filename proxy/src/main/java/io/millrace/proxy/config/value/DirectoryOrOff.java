package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.ValueType;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** The path of a directory, or {@code off}, which has no value. */
@NullMarked
public final class DirectoryOrOff implements ValueType<FileRef> {

    private final FileType path = new FileType();

    @Override
    public @Nullable FileRef read(Node node, String at, Reading reading) {
        boolean off = NodeKind.text(node) && Keywords.is(((ScalarNode) node).getValue(), "off");
        return off ? null : path.read(node, at, reading);
    }

    @Override
    public String expected() {
        return "a directory, absolute or relative to the configuration file, or off";
    }

    @Override
    public Map<String, Object> schema() {
        return path.schema();
    }
}
