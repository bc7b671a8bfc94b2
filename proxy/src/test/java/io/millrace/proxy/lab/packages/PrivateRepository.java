package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.node.Versions;
import java.io.IOException;
import java.nio.file.Path;

/** A local Maven repository with its own {@code io/millrace}. Links to the developer's save the other downloads. */
record PrivateRepository(Path directory) {
    static PrivateRepository create(Path directory) throws IOException, InterruptedException {
        // Surefire sets the property.
        String shared = System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository");
        Shell.HOST.run("""
                mkdir -p "$2/io"
                cd "$1"
                for entry in * io/*; do
                    case $entry in io | io/millrace) ;; *) ln -s "$PWD/$entry" "$2/$entry" ;; esac
                done
                """, shared, directory);
        return new PrivateRepository(directory);
    }

    /** Runs a script in which {@code mvn} uses this repository and the test's JDK. */
    String run(Path project, String script) throws IOException, InterruptedException {
        return Shell.HOST.run("""
                cd "$1"
                repository=$2
                export JAVA_HOME="$3" MAVEN_OPTS="$MAVEN_OPTS -XX:TieredStopAtLevel=1"
                mvn() { command mvn -B -ntp "-Dmaven.repo.local=$repository" "$@"; }
                """ + script, project, directory, System.getProperty("java.home"));
    }

    /** A jar of one of Millrace's modules. The suffix is empty, or such as {@code -sources}. */
    Path jar(String module, String suffix) {
        return directory.resolve("io/millrace/millrace-%1$s/%2$s/millrace-%1$s-%2$s%3$s.jar"
                .formatted(module, Versions.ofMillrace(), suffix));
    }

    /** JUnit's clean-up would log a warning for each link. */
    void unlink() throws IOException, InterruptedException {
        Shell.HOST.run("find \"$1\" -maxdepth 2 -type l -delete", directory);
    }
}
