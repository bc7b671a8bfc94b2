package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Gives a node its {@link PrivateFiles}. It has no keys, and follows every feature that names files. */
@NullMarked
public final class PrivateFilesFeature implements Feature {

    @Override
    public Record build(Values root, Reading reading) {
        return reading.privatePaths();
    }

    @Override
    public FeaturePart start(NodeContext node) {
        StateDirectory state = node.store();
        return new PrivateFiles(NanoClock::now, state == null ? List.of() : List.of(state.path()));
    }
}
