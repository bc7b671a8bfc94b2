package io.millrace.proxy.node;

import io.millrace.proxy.control.report.WarmUpReport;
import org.jspecify.annotations.NullMarked;

/** The warm-up of the process, which the command line supplies to its node. */
@NullMarked
public interface WarmUpPart {

    WarmUpReport report();

    /** Called under the node's lock, so it must not wait. */
    void onConfigChange(Node node);
}
