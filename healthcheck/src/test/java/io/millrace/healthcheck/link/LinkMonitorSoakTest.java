package io.millrace.healthcheck.link;

import org.junit.jupiter.api.Tag;

/** The tests of {@link LinkMonitorTest} with more seeds. */
@Tag("soak")
class LinkMonitorSoakTest extends LinkMonitorTest {

    @Override
    int seeds() {
        return 12;
    }
}
