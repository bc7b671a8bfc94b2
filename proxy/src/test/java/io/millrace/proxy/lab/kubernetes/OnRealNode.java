package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.testing.OwnNetwork;
import java.util.List;

/** Runs the tests of a class on a confined node, which has the images of this build and of the last release. */
final class OnRealNode extends OwnNetwork {
    private static final String LAST_RELEASE = "4351f76f";

    @Override
    protected List<String> wrapper() {
        return List.of("../.ci/node/run", "--release", LAST_RELEASE);
    }

    /** Lets the script remove its cgroups, which needs its pipes to stay open. */
    @Override
    protected void stop(Process wrapper) throws InterruptedException {
        wrapper.toHandle().destroy();
        wrapper.waitFor();
    }
}
