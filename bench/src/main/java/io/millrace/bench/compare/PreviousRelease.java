package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The release that {@code .ci/last-release} names, as a contender in the studies of speed. */
@NullMarked
record PreviousRelease(Millrace build) implements Contender {
    static final String NAME = "previous";
    private static final int BUILD_SECONDS = 1800;

    /** Not goodput and recovery, where all contenders share a core at once, nor sizes that a release may not reach. */
    private static final Set<Door.Group> GROUPS =
            Set.of(Door.Group.MINIMAL, Door.Group.PRODUCTION, Door.Group.HTTP3, Door.Group.CONTENT);

    /** Builds the release unless the cache has it. Empty if the tree's history lacks it. */
    static Optional<PreviousRelease> find(Path tree, Consumer<String> progress) {
        String commit = Proc.read(tree + "/.ci/last-release").strip();
        if (!Commands.firstLine(tree, "", "git", "cat-file", "-t", commit).equals("commit")) {
            progress.accept(NAME + ": left out, because the git history lacks " + commit + " (expected: a full clone)");
            return Optional.empty();
        }
        progress.accept(NAME + ": building " + commit + " unless it is cached");
        List<String> output = Commands.output(BUILD_SECONDS, List.of(tree + "/.ci/build-release", commit))
                .lines()
                .toList();
        return Optional.of(new PreviousRelease(Millrace.of(NAME, Path.of(output.get(output.size() - 1)))));
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Side side() {
        return Side.OURS;
    }

    @Override
    public Set<Door> doors() {
        return build.doors().stream()
                .filter(door -> GROUPS.contains(door.group()))
                .collect(Collectors.toSet());
    }

    @Override
    public String version() {
        return build.version();
    }

    @Override
    public void prepare() {
        build.prepare();
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        return build.start(lab, group, backendPort, jvmOptions);
    }
}
