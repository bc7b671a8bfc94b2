package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The relay in {@code bench/peers/copier.c}, which only copies bytes. */
@NullMarked
record Copier() implements Contender {
    static Optional<Copier> find(Consumer<String> progress) {
        if (!Tools.isOnPath("cc")) {
            progress.accept("copier: left out, because there is no C compiler (expected: cc on the PATH)");
            return Optional.empty();
        }
        return Optional.of(new Copier());
    }

    @Override
    public String name() {
        return "copier";
    }

    @Override
    public Side side() {
        return Side.LIMIT;
    }

    @Override
    public Set<Door> doors() {
        return Set.of(Door.PRODUCTION);
    }

    @Override
    public String version() {
        return "byte copier, " + Commands.firstLine(Path.of("."), "cc", "cc", "--version");
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        String program = lab.file(name()).toString();
        Commands.output(60, List.of("cc", "-O2", "-o", program, lab.tree() + "/bench/peers/copier.c"));
        String port = String.valueOf(lab.ports(name(), doors()).get(Door.PRODUCTION));
        return lab.launchProxy(name(), List.of(program, port, Integer.toString(backendPort)), Map.of(), doors());
    }
}
