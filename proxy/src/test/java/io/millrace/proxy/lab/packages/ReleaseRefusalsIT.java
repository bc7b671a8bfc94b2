package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.node.Versions;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What stops a release. The checkout has only the files that name the version, and a Maven that fails. */
@Tag("lab")
final class ReleaseRefusalsIT {
    private static final String CHECKOUT = """
            cd "$1"
            chart=packaging/helm/millrace/Chart.yaml tag=v$3
            cp --parents packaging/make-release .gitignore pom.xml examples/plugin/pom.xml CHANGELOG.md $chart "$2"
            cd "$2"
            mkdir bin target
            printf '#!/bin/sh\\nexit 1\\n' >bin/mvn
            chmod +x bin/mvn
            export PATH="$2/bin:$PATH" GIT_CONFIG_GLOBAL=/dev/null
            commit() { git add -A; git -c user.name=test -c user.email=test@example.com commit -qm test; }
            edit() { sed -i "$@"; commit; }
            git init -q -b main
            edit "1i ## $3" CHANGELOG.md
            """;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tag=1.2                                           | the tag is "1.2"
            tag=--sign                                        | unknown option --sign
            export JAVA_HOME=/nonexistent                     | missing programs: /nonexistent/bin/javac
            rm -rf .git                                       | is not a Git checkout
            echo >>pom.xml                                    | uncommitted changes
            touch New.java                                    | ?? New.java
            git tag $tag; touch later; commit                 | is on another commit
            tag=v0.0.1                                        | : pom.xml has the version
            edit "s/^version: .*/version: 9/" $chart          | Chart.yaml has the version "9"
            edit "s/^appVersion: .*/appVersion: 9/" $chart    | Chart.yaml has the version "9"
            edit "s/$3/9/" examples/plugin/pom.xml            | plugin/pom.xml has the version "9"
            edit "1i ## Unreleased" CHANGELOG.md              | CHANGELOG.md has the version "Unreleased"
            output=target                                     | target exists
            git tag $tag                                      | the step "packages" failed
            edit 's/exit 1/kill $PPID/' bin/mvn               | no release was written
            """)
    void namesTheFaultAndLeavesNoFile(String fault, String message, @TempDir Path checkout) throws Exception {
        Shell.Result result = Shell.HOST.attempt(
                CHECKOUT + fault + "\npackaging/make-release --no-runtime $tag $output",
                Packages.CHECKOUT,
                checkout,
                Versions.ofMillrace());

        assertThat(result.output()).contains(message);
        assertThat(result.exit()).isNotZero();
        assertThat(checkout.resolve("target")).isEmptyDirectory();
    }

    @Test
    void dependabotWatchesTheDefaultBaseImage() throws Exception {
        assertThat(Files.readString(Packages.CHECKOUT.resolve("Containerfile")))
                .containsPattern("(?s)ARG BASE=(\\S+)\n.*FROM \\1 AS dependabot");
    }
}
