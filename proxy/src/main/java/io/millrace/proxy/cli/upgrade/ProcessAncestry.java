package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.node.KernelFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out what would end together with a process.
 *
 * @param chain the process, its parent, and so on
 * @param controlGroups the content of its file {@code /proc/PID/cgroup}
 */
@NullMarked
record ProcessAncestry(List<Entry> chain, String controlGroups) {
    private static final Set<String> INITS =
            Set.of("tini", "tini-static", "docker-init", "podman-init", "dumb-init", "catatonit");
    private static final Set<String> WRAPPERS = Set.of("su", "runuser", "sudo");
    private static final Set<String> SHELLS = Set.of("sh", "ash", "dash", "bash", "ksh", "zsh");

    /** Their values are no scripts. */
    private static final Set<String> INTERACTIVE_OPTIONS = Set.of("--rcfile", "--init-file");

    /** @param firstChild whether its parent has no older child */
    record Entry(long pid, long session, boolean firstChild, String name, List<String> command) {

        static Entry of(ProcessHandle process) {
            Path directory = Path.of("/proc", String.valueOf(process.pid()));
            return new Entry(
                    process.pid(),
                    KernelFiles.number(directory.resolve("status"), "NSsid:"),
                    process.parent().stream()
                            .flatMap(ProcessHandle::children)
                            .allMatch(other -> other.pid() >= process.pid()),
                    KernelFiles.text(directory.resolve("comm")),
                    List.of(KernelFiles.text(directory.resolve("cmdline")).split("\0", -1)));
        }

        /** An orphan that was adopted is a later child, from another session. */
        boolean endsWith(Entry child) {
            return (INITS.contains(name) || WRAPPERS.contains(name))
                    ? child.firstChild
                    : runsScript() && (child.firstChild || child.session == session);
        }

        /** The process of a script has the script's name. A shell without operands is interactive. */
        private boolean runsScript() {
            String program = command.get(0);
            return SHELLS.contains(program.substring(program.lastIndexOf('/') + 1))
                    && Collections.disjoint(command, INTERACTIVE_OPTIONS)
                    && command.stream().skip(1).anyMatch(word -> !word.isEmpty() && !word.startsWith("-"));
        }
    }

    static ProcessAncestry ofThisProcess() {
        List<Entry> chain = new ArrayList<>();
        for (Optional<ProcessHandle> next = Optional.of(ProcessHandle.current());
                next.isPresent();
                next = next.get().parent()) {
            chain.add(Entry.of(next.get()));
        }
        return new ProcessAncestry(chain, KernelFiles.text(Path.of("/proc/self/cgroup")));
    }

    /** The process, and the inits and scripts that end with it. */
    private List<Entry> ending() {
        int count = 1;
        while (count < chain.size() && chain.get(count).endsWith(chain.get(count - 1))) {
            count++;
        }
        return chain.subList(0, count);
    }

    boolean endsContainer() {
        return ending().stream().anyMatch(process -> process.pid == 1);
    }

    boolean endsSystemdService(Map<String, String> environment) {
        List<Entry> ending = ending();
        String mainPid = environment.get("SYSTEMD_EXEC_PID");
        if (mainPid != null) {
            return ending.stream().anyMatch(process -> mainPid.equals(String.valueOf(process.pid)));
        }
        // That variable came with systemd 248. A service leads its session, unlike an orphan that systemd has adopted.
        Entry top = ending.get(ending.size() - 1);
        return ending.size() < chain.size()
                && chain.get(ending.size()).name.equals("systemd")
                && top.session == top.pid
                && environment.containsKey("INVOCATION_ID")
                && controlGroups.lines().anyMatch(group -> group.endsWith(".service"));
    }
}
