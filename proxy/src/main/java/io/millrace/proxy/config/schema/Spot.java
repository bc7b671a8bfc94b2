package io.millrace.proxy.config.schema;

import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.Node;

/** Where a value stands in its file (line and column from 1) and in the configuration (path). */
public record Spot(String file, int line, int column, String path) {

    public static Spot of(Node node, String path) {
        Mark mark = node.getStartMark().orElseThrow(() -> new IllegalStateException("the parser keeps marks"));
        return new Spot(mark.getName(), mark.getLine() + 1, mark.getColumn() + 1, path);
    }
}
