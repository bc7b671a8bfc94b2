package io.millrace.bench.compare;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The part of the command line that says where everything runs: ports, processors, the source tree. */
final class LabOptions {
    @Option(
            names = "--port",
            description = "The first of the ports that are used: ten, and about 20 for each contender.")
    private int firstPort = 9400;

    @Option(names = "--proxy-core", description = "Processor of the proxies.")
    private int proxyCore;

    @Option(names = "--load-core", description = "Processor of load generator and backend.")
    private int loadCore = 1;

    @Option(names = "--tree", description = "The source tree.", hidden = true)
    private Path tree = Path.of(".");

    Path tree() {
        return tree.toAbsolutePath().normalize();
    }

    int loadCore() {
        return loadCore;
    }

    /** Ownership: the caller closes it. Errors: {@code CannotCompare} when another comparison runs. */
    Lab newLab(Settings settings) {
        return new Lab(settings, tree(), proxyCore, loadCore, firstPort);
    }
}
