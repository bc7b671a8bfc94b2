package io.millrace.proxy.control;

import io.millrace.proxy.config.Config;
import org.jspecify.annotations.NullMarked;

/** A {@link FeaturePart} that holds direct buffers outside the memory budget. The default budget leaves them room. */
@NullMarked
public interface DirectMemoryPart {

    /** The most that it holds under a configuration that it has prepared. Threading: any thread but a worker. */
    long directBytes(Config config);
}
