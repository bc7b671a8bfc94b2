package io.millrace.proxy.config.schema;

import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.schema.JsonSchema;

/** The JSON schema of YAML 1.2, which skips its regular expressions for words that can only be text. */
@NullMarked
final class QuickJsonSchema extends JsonSchema {

    @Override
    public ScalarResolver getScalarResolver() {
        ScalarResolver patterns = super.getScalarResolver();
        return (value, implicit) -> isText(value) ? Tag.STR : patterns.resolve(value, implicit);
    }

    private static boolean isText(String word) {
        char first = word.isEmpty() ? ' ' : word.charAt(0);
        if (Character.isLetter(first) || first == '/') {
            return !word.equals("true") && !word.equals("false") && !word.equals("null");
        }
        return Character.isDigit(first) && (word.indexOf('.') != word.lastIndexOf('.') || word.indexOf(':') > 0);
    }
}
