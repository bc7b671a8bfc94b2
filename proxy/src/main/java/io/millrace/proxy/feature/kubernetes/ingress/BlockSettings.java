package io.millrace.proxy.feature.kubernetes.ingress;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the block that a request is in, with those that it inherits.
 *
 * @param guard the innermost block with {@code allow} or {@code deny}
 * @param ofIf the edits of the last {@code if} that held
 * @param rewrite the one that the request has passed
 */
@NullMarked
record BlockSettings(
        Snippet guard,
        String defaultType,
        List<HeaderEdit> ofBlock,
        List<HeaderEdit> ofIf,
        Snippet.@Nullable Rewrite rewrite) {
    BlockSettings enter(Snippet inner) {
        return new BlockSettings(
                inner.access().isEmpty() ? guard : inner,
                inner.settings().getOrDefault("default-type", defaultType),
                HeaderInheritance.inherit(ofBlock, inner.headers()),
                List.of(),
                rewrite);
    }

    BlockSettings enter(Annotations ofPath) {
        return new BlockSettings(guard, defaultType, HeaderInheritance.inherit(ofBlock, ofPath), ofIf, rewrite)
                .enter(ofPath.snippet(Snippet.OF_PATH));
    }

    BlockSettings with(List<HeaderEdit> ofLastIf, Snippet.@Nullable Rewrite applied) {
        return new BlockSettings(guard, defaultType, ofBlock, ofLastIf, applied);
    }

    List<HeaderEdit> headers() {
        return HeaderInheritance.inherit(ofBlock, ofIf);
    }
}
