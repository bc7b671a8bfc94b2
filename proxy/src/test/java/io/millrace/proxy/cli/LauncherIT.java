package io.millrace.proxy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The launcher script in a copy of the source tree of its own, with commands in place of Java and Maven that say how they
 * were called. Their versions, 97 and up, are newer than any real Java on the machine.
 */
class LauncherIT {

    private static final Path SCRIPT =
            Path.of("..", "bin", "millrace").toAbsolutePath().normalize();

    @TempDir
    private Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private Path tree;
    private Path launcher;

    @BeforeEach
    void copyTheTree() throws IOException {
        tree = Files.createDirectories(folder.resolve("a tree with spaces"));
        launcher = Files.createDirectory(tree.resolve("bin")).resolve("millrace");
        Files.copy(SCRIPT, launcher);
        Files.createFile(tree.resolve("pom.xml"));
        environment.put("PATH", "/usr/bin:/bin");
        environment.put("HOME", folder.toString());
        environment.put("JAVA_HOME", jdk("java-home", "97.0.1").toString());
    }

    @Test
    void runsTheProgramWithItsArguments() throws Exception {
        build();
        Run run = run(launcher, "check", "a file.yaml", "", "*");
        assertThat(run.exit()).as(run.error()).isZero();
        assertThat(run.lines())
                .contains("classpath " + jar())
                .endsWith("[io.millrace.proxy.cli.Main]", "[check]", "[a file.yaml]", "[]", "[*]");
        assertThat(run.error()).isEmpty();
    }

    @Test
    void worksThroughSymbolicLinksFromAnyFolder() throws Exception {
        build();
        Path elsewhere = Files.createDirectories(folder.resolve("else where"));
        Files.createSymbolicLink(folder.resolve("first"), launcher);
        Path second = Files.createSymbolicLink(elsewhere.resolve("second"), Path.of("..", "first"));
        assertThat(run(second).lines()).contains("classpath " + jar());
        assertThat(run(launcher).lines()).contains("cwd " + folder.toRealPath());
    }

    @Test
    void becomesTheProgramSoThatSignalsReachIt() throws Exception {
        build();
        Run run = run(launcher);
        assertThat(run.lines()).contains("pid " + run.pid());
    }

    @Test
    void hearsSighupEvenWhereItWasIgnoredBefore() throws Exception {
        build();
        assertThat(run(launcher).lines()).contains("hears SIGHUP");
        assertThat(run(Path.of("/usr/bin/nohup"), launcher.toString()).lines()).contains("hears SIGHUP");
    }

    @Test
    void passesTheExitCodeOn() throws Exception {
        build();
        environment.put("FAKE_EXIT", "2");
        assertThat(run(launcher).exit()).isEqualTo(2);
    }

    @Test
    void prefersJavaHomeToThePathAndSearchesNowhereElse() throws Exception {
        build();
        jdk(".sdkman/candidates/java/99-tem", "99");
        Path link = Files.createSymbolicLink(
                Files.createDirectory(folder.resolve("links")).resolve("java"),
                jdk("on-path", "98-ea").resolve("bin/java"));
        environment.put("PATH", link.getParent() + ":/usr/bin:/bin");
        assertThat(run(launcher).lines()).contains("java 97.0.1");

        environment.remove("JAVA_HOME");
        assertThat(run(launcher).lines()).contains("java 98-ea");
    }

    @Test
    void givesMavenTheJdkBehindAStub() throws Exception {
        Path real = jdk("real jdk", "98");
        maven("echo \"$JAVA_HOME\" >\"$TREE/given\"; exit 1");
        Path stubs = Files.createDirectories(folder.resolve("usr/bin"));
        script(stubs.resolve("java"), "exec '" + real + "/bin/java' \"$@\"");
        script(stubs.resolve("javac"), "exit 0");
        environment.remove("JAVA_HOME");
        environment.put("PATH", stubs + ":" + environment.get("PATH"));

        run(launcher, "demo");

        assertThat(tree.resolve("given")).hasContent(real.toString());
    }

    @Test
    void takesTheJavaItIsTold() throws Exception {
        build();
        Path told = jdk("told", "25.0.15");
        environment.put("MILLRACE_JAVA", told.toString());
        assertThat(run(launcher).lines()).contains("java 25.0.15");
        environment.put("MILLRACE_JAVA", told.resolve("bin/java").toString());
        assertThat(run(launcher).lines()).contains("java 25.0.15");
    }

    @Test
    void passesARelativeJavaOnAsAnAbsolutePath() throws Exception {
        build();
        script(jdk("told", "25").resolve("bin/java"), "echo \"$MILLRACE_JAVA\"");
        environment.put("MILLRACE_JAVA", "told");
        assertThat(run(launcher, "upgrade").lines())
                .containsExactly(folder.toRealPath().resolve("told").toString());
    }

    @Test
    void refusesAJavaThatIsTooOldOrMissing() throws Exception {
        build();
        for (String variable : List.of("JAVA_HOME", "MILLRACE_JAVA")) {
            for (String version : List.of("1.8.0_392", "17.0.15", "24")) {
                Path old = jdk("old", version);
                environment.put(variable, old.toString());
                Run tooOld = run(launcher, "archive");
                assertThat(tooOld.exit()).isEqualTo(1);
                assertThat(tooOld.error())
                        .startsWith("millrace: %s/bin/java, from %s, is Java %s. Millrace needs Java 25 or later."
                                .formatted(old, variable, version.replaceAll("^1\\.|\\..*", "")));
                assertThat(jar().resolveSibling("archives")).doesNotExist();
            }
        }

        environment.put("MILLRACE_JAVA", "/nowhere/java");
        Run missing = run(launcher);
        assertThat(missing.exit()).isEqualTo(2);
        assertThat(missing.error()).startsWith("millrace: MILLRACE_JAVA: \"/nowhere/java\" (expected: ");
    }

    @Test
    void givesEveryJavaTheSameOptionsBeforeThoseOfTheUser() throws Exception {
        build();
        environment.put("MILLRACE_JVM_OPTS", " -Xmx64m  -Dx=y ");
        List<String> options = run(launcher).lines().stream()
                .filter(line -> line.startsWith("["))
                .toList();
        assertThat(options)
                .containsSubsequence(
                        "[-XX:+UseParallelGC]",
                        "[--enable-native-access=ALL-UNNAMED]",
                        "[-Xmx64m]",
                        "[-Dx=y]",
                        "[-cp]");

        environment.put("MILLRACE_JAVA", jdk("tested", "25.0.1").toString());
        assertThat(run(launcher).lines())
                .filteredOn(line -> line.startsWith("["))
                .hasSize(options.size() - 1)
                .isEqualTo(options.stream()
                        .filter(option -> !option.equals("[-XX:+IgnoreUnrecognizedVMOptions]"))
                        .toList());
    }

    @Test
    void takesAnotherCollectorInPlaceOfItsOwn() throws Exception {
        build();
        environment.put("MILLRACE_JVM_OPTS", "-XX:+UseSerialGC");
        assertThat(run(launcher).lines()).contains("[-XX:+UseSerialGC]").doesNotContain("[-XX:+UseParallelGC]");
    }

    @Test
    void leavesTheInitialHeapToAUserWhoSizesTheHeap() throws Exception {
        build();
        assertThat(run(launcher).lines()).contains("[-Xms128m]");

        environment.put("JAVA_TOOL_OPTIONS", "-Xmx64m");
        assertThat(run(launcher).lines()).contains("[-XX:NewSize=8m]").doesNotContain("[-Xms128m]");

        environment.remove("JAVA_TOOL_OPTIONS");
        environment.put("MILLRACE_JVM_OPTS", "-XX:MaxRAMPercentage=1");
        assertThat(run(launcher).lines()).contains("[-XX:NewSize=8m]").doesNotContain("[-Xms128m]");
    }

    @Test
    void omitsHeapRatiosThatMayConflictWithTheUsersOptions() throws Exception {
        build();
        environment.put("MILLRACE_JAVA", jdk("java-25", "25.0.1").toString());
        for (String option : List.of(
                "-XX:-UseAdaptiveSizePolicy", "-Xminf0.2", "-XX:-UseParallelGC", "@opts", "-XX:VMOptionsFile=opts")) {
            environment.put("MILLRACE_JVM_OPTS", option);
            assertThat(run(launcher).lines()).contains("[" + option + "]").doesNotContain("[-XX:MaxHeapFreeRatio=10]");
        }
    }

    @Test
    void findsACollectorInJavasOwnVariables() throws Exception {
        build();
        for (String variable : List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            environment.put(variable, "-XX:+UseG1GC");
            assertThat(run(launcher).lines()).isNotEmpty().doesNotContain("[-XX:+UseParallelGC]");
            environment.remove(variable);
        }
        environment.put("MILLRACE_JVM_OPTS", "-XX:+UseMaximumCompactionOnSystemGC");
        assertThat(run(launcher).lines()).contains("[-XX:+UseParallelGC]");
    }

    @Test
    void givesCommandsOfAMomentASmallJvm() throws Exception {
        build();
        assertThat(run(launcher, "ctl", "status").lines())
                .contains("[-XX:+UseSerialGC]", "[-Xmx256m]")
                .doesNotContain("[-XX:+UseParallelGC]", "[-Dmillrace.terminal=true]");
        environment.put("MILLRACE_JVM_OPTS", "-XX:+UseG1GC");
        assertThat(run(launcher, "top").lines()).contains("[-XX:+UseG1GC]").doesNotContain("[-XX:+UseSerialGC]");
    }

    @Test
    void allowsClientsThatReadTheConfigurationTheHeapForTheLargestFile() throws Exception {
        build();
        for (String command : List.of("ha", "forwarding")) {
            assertThat(run(launcher, command).lines())
                    .contains("[-XX:+UseSerialGC]", "[-Xmx3g]")
                    .doesNotContain("[-Xmx256m]");
        }
    }

    @Test
    void leavesTheJvmOptionsOfAnUpgradeToTheSuccessor() throws Exception {
        build();
        environment.put("MILLRACE_JVM_OPTS", "-Xmx8g -XX:+UseG1GC");
        assertThat(run(launcher, "upgrade", "lb.yaml").lines())
                .contains("[-XX:+UseSerialGC]", "[-Xmx256m]", "exported -Xmx8g -XX:+UseG1GC")
                .doesNotContain("[-Xmx8g]", "[-XX:+UseG1GC]");
    }

    @Test
    void prefersTheBundledJavaToANewerOneUnlessToldOtherwise() throws Exception {
        install();
        jdk(tree.resolve("runtime").toString(), "25.0.1");
        assertThat(run(launcher).lines()).contains("java 25.0.1");

        environment.put("MILLRACE_JAVA", environment.get("JAVA_HOME"));
        assertThat(run(launcher).lines()).contains("java 97.0.1");
    }

    @Test
    @Tag("packages")
    void buildsOnFirstUseAndSaysSo() throws Exception {
        maven("mkdir -p \"$TREE/proxy/target\"; touch \"$TREE/proxy/target/millrace-proxy.jar\"");
        Run first = run(launcher, "version");
        assertThat(first.exit()).as(first.error()).isZero();
        assertThat(first.error()).contains("first use, building in " + tree.toRealPath());
        assertThat(first.lines()).noneMatch(line -> line.contains("noise of the build"));
        assertThat(first.lines()).endsWith("[version]");

        Run second = run(launcher, "version");
        assertThat(second.error()).isEmpty();
        assertThat(builds()).isEqualTo(1);
    }

    @Test
    @Tag("packages")
    void buildsOnceForManyFirstUses() throws Exception {
        maven("mkdir -p \"$TREE/proxy/target\"; sleep 0.3; touch \"$TREE/proxy/target/millrace-proxy.jar\"");
        List<Process> processes = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            processes.add(start(folder.resolve("output-" + i), launcher));
        }
        for (Process process : processes) {
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue()).isZero();
        }
        assertThat(builds()).isEqualTo(1);
    }

    @Test
    @Tag("packages")
    void saysWhenTheBuildFailsAndTriesAgainNextTime() throws Exception {
        maven("mkdir -p \"$TREE/proxy/target\"; touch \"$TREE/proxy/target/millrace-proxy.jar\"; exit 1");
        Run failed = run(launcher, "version");
        assertThat(failed.exit()).isEqualTo(1);
        assertThat(failed.error()).endsWith("millrace: the build failed, see above\n");
        assertThat(failed.lines()).isEmpty();

        run(launcher, "version");
        assertThat(builds()).isEqualTo(2);
    }

    @Test
    @Tag("packages")
    void startsWithTheArchiveOfClassesThatItHasMade() throws Exception {
        build();
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));

        environment.put("MILLRACE_JVM_OPTS", "-Dx=y");
        environment.put("MILLRACE_ARCHIVE", "now");
        assertThat(run(launcher, "run").lines()).containsSubsequence("[-XX:AOTCache=" + archive() + "]", "[-Dx=y]");
        environment.remove("MILLRACE_ARCHIVE");
        assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + archive() + "]");

        environment.put("MILLRACE_ARCHIVE", "off");
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));
    }

    @Test
    @Tag("packages")
    void givesANodeOfAClusterAnArchiveOfItsOwnAndEitherKindTheOtherOneUntilThen() throws Exception {
        build();
        Path file = Files.writeString(folder.resolve("a node.yaml"), "node: { name: a }\ncluster:\n  bind: x\n");
        environment.put("MILLRACE_ARCHIVE", "now");
        run(launcher, "run");
        Path common = archive();
        environment.remove("MILLRACE_ARCHIVE");
        assertThat(run(launcher, "check", file.toString()).lines()).contains("[-XX:AOTCache=" + common + "]");

        environment.put("MILLRACE_ARCHIVE", "now");
        List<String> lines = run(launcher, "check", file.toString()).lines();
        assertThat(lines).anyMatch(line -> line.startsWith("[-XX:AOTCache=" + common.resolveSibling("cluster-")));
        assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + common + "]");

        environment.remove("MILLRACE_ARCHIVE");
        Files.delete(common);
        assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + archive() + "]");
    }

    @Test
    @Tag("packages")
    void passesOverAnArchiveThatIsDamagedOrOlderThanTheBuild() throws Exception {
        build();
        environment.put("MILLRACE_ARCHIVE", "now");
        run(launcher, "run");
        environment.remove("MILLRACE_ARCHIVE");
        Path archive = archive();

        FileTime built = Files.getLastModifiedTime(jar());
        Files.setLastModifiedTime(jar(), FileTime.fromMillis(built.toMillis() + 3_600_000));
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));

        // Packages give the jars of every release the same time.
        Files.writeString(jar(), "another release");
        Files.setLastModifiedTime(jar(), built);
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));

        Files.writeString(jar(), "");
        Files.setLastModifiedTime(jar(), built);
        assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + archive + "]");

        Files.writeString(archive, "classeS");
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));
    }

    @Test
    @Tag("packages")
    void makesAnotherArchiveInPlaceOfTheOldOneForOtherLibrariesAndForAnotherJavaInTheSameFolder() throws Exception {
        build();
        Path library = Files.createDirectory(jar().resolveSibling("lib")).resolve("library.jar");
        Path release = folder.resolve("java-home/release");
        Files.writeString(library, "1");
        environment.put("MILLRACE_ARCHIVE", "now");
        run(launcher, "run");
        for (Path changed : List.of(library, release)) {
            Path old = archive();
            Files.writeString(changed, Files.readString(changed) + "BUILD=2\n");
            Files.setLastModifiedTime(changed, FileTime.fromMillis(0));
            assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + archive() + "]");
            assertThat(archive()).isNotEqualTo(old);
        }
    }

    @Test
    @Tag("packages")
    void startsWithoutAnArchiveWhereItCannotBeMadeAndSaysSoInOneLine() throws Exception {
        build();
        environment.put("MILLRACE_ARCHIVE", "now");
        environment.put("FAKE_ARCHIVE_EXIT", "1");
        Run run = run(launcher, "run");
        assertThat(run.exit()).isZero();
        assertThat(run.error())
                .startsWith("millrace: cannot build the class archive in " + jar().resolveSibling("archives") + ": ")
                .hasLineCount(1);
        assertThat(run.lines()).endsWith("[run]").noneMatch(line -> line.contains("AOTCache"));
    }

    @Test
    @Tag("packages")
    void makesOneArchiveForManyFirstStarts() throws Exception {
        build();
        environment.put("MILLRACE_ARCHIVE", "now");
        List<Process> processes = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            processes.add(start(folder.resolve("output-" + i), launcher, "run"));
        }
        for (Process process : processes) {
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue()).isZero();
        }
        assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + archive() + "]");
        try (Stream<Path> files = Files.list(archive().getParent())) {
            assertThat(files).noneMatch(file -> file.getFileName().toString().startsWith("new."));
        }
    }

    @Test
    @Tag("packages")
    void keepsTheArchivesOfTwoJavasApart() throws Exception {
        build();
        environment.put("MILLRACE_ARCHIVE", "now");
        run(launcher, "run");
        environment.remove("MILLRACE_ARCHIVE");
        environment.put("MILLRACE_JAVA", jdk("another", "97.0.1").toString());
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));
    }

    @Test
    @Tag("packages")
    void keepsTheArchiveInTheCacheOfTheUserWhereTheTreeTakesNone() throws Exception {
        build();
        Files.createFile(jar().resolveSibling("archives"));
        environment.put("MILLRACE_ARCHIVE", "now");
        List<String> lines = run(launcher, "run").lines();
        assertThat(lines).anyMatch(line -> line.startsWith("[-XX:AOTCache=" + folder.resolve(".cache/millrace")));
    }

    @Test
    @Tag("packages")
    void startsWithoutAnArchiveWhereNonePossiblyIs() throws Exception {
        build();
        Files.createFile(jar().resolveSibling("archives"));
        Files.createFile(folder.resolve(".cache"));
        environment.put("MILLRACE_ARCHIVE", "now");
        Run run = run(launcher, "run");
        assertThat(run.exit()).isZero();
        assertThat(run.error()).isEmpty();
        assertThat(run.lines()).noneMatch(line -> line.contains("AOTCache"));
    }

    @Test
    @Tag("packages")
    void leavesTheArchiveToWhoeverChoosesOneHimself() throws Exception {
        build();
        environment.put("MILLRACE_ARCHIVE", "now");
        environment.put("MILLRACE_JVM_OPTS", "-XX:AOTMode=off");
        assertThat(run(launcher, "run").lines()).noneMatch(line -> line.contains("AOTCache"));
    }

    @Test
    @Tag("packages")
    void refusesAnUnknownWishForTheArchive() throws Exception {
        build();
        environment.put("MILLRACE_ARCHIVE", "no");
        Run run = run(launcher, "version");
        assertThat(run.exit()).isEqualTo(2);
        assertThat(run.error()).isEqualTo("millrace: MILLRACE_ARCHIVE: \"no\" (expected: auto, now or off)\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/bin/sh", "/bin/bash --posix"})
    void runsAnInstalledTreeWithoutAHomeDirectory(String shell) throws Exception {
        assertRunsAnInstalledTree(shell);
    }

    @Test
    @Tag("packages")
    void needsNeitherGnuToolsNorFlock() throws Exception {
        Path tools = Files.createDirectory(folder.resolve("tools"));
        for (String tool : "dirname env grep mkdir mv readlink rm sed sh tail true".split(" ", -1)) {
            Files.createSymbolicLink(tools.resolve(tool), Path.of("/bin/busybox"));
        }
        Files.createSymbolicLink(tools.resolve("bash"), Path.of("/bin/bash"));
        environment.put("PATH", tools.toString());
        build();
        assertThat(run(launcher).lines()).contains("classpath " + jar());

        // Debian's BusyBox has no cksum, which only the archive needs.
        Files.createSymbolicLink(tools.resolve("cksum"), Path.of("/usr/bin/cksum"));
        assertRunsAnInstalledTree(tools.resolve("sh").toString());
    }

    private void assertRunsAnInstalledTree(String shell) throws Exception {
        Path lib = install();
        environment.remove("HOME");
        Path link = Files.createSymbolicLink(folder.resolve("link"), folder.relativize(launcher));
        Path wrapper = folder.resolve("wrapper");
        script(wrapper, "exec " + shell + " " + link.getFileName() + " \"$@\"");

        Run archive = run(wrapper, "archive");
        assertThat(archive.exit()).as(archive.error()).isZero();
        assertThat(archive.lines()).hasSize(3).allMatch(line -> line.startsWith(lib + "/archives/"));

        environment.put("MILLRACE_JVM_OPTS", "-Dx=* -XX:MaxRAM=512m");
        Run run = run(wrapper, "check", "a file.yaml", "", "*");
        assertThat(run.error()).isEmpty();
        assertThat(run.lines())
                .contains(
                        "pid " + run.pid(),
                        "classpath " + lib.resolve("millrace-proxy.jar"),
                        "[-Djava.library.path=" + lib.resolve("native") + "]",
                        "[-XX:AOTCache=" + archive.lines().get(0) + "]",
                        "[-XX:CICompilerCount=2]",
                        "[-Dx=*]")
                .endsWith("[check]", "[a file.yaml]", "[]", "[*]");
    }

    @Test
    @Tag("packages")
    void buildsArchivesWithoutMachineCodeIntoTheGivenDirectory() throws Exception {
        install();
        Path directory = folder.resolve("my archives");
        environment.put("MILLRACE_ARCHIVE_DIR", directory.toString());
        List<String> archives = run(launcher, "archive").lines();
        assertThat(archives).hasSize(3).allMatch(line -> line.startsWith(directory + "/"));
        assertThat(Files.readAllLines(trainings()))
                .hasSize(3)
                .allMatch(line -> line.contains("-XX:-AOTAdapterCaching"));
        assertThat(run(launcher, "run").lines()).contains("[-XX:AOTCache=" + archives.get(0) + "]");
    }

    @Test
    void aClientHasItsOwnArchiveAndOnlyASuccessorUsesProfiles() throws Exception {
        install();
        List<String> archives = run(launcher, "archive").lines().stream()
                .map(each -> "[-XX:AOTCache=" + each + "]")
                .toList();
        String fixedAddress = "[-XX:ArchiveRelocationMode=0]";
        String noProfiles = "[-XX:-AOTReplayTraining]";

        assertThat(run(launcher, "run").lines())
                .contains(archives.get(0), noProfiles)
                .doesNotContain(fixedAddress);
        assertThat(run(launcher, "ctl", "status").lines()).contains(archives.get(1), fixedAddress);
        environment.put("MILLRACE_PREDECESSOR", "socket");
        assertThat(run(launcher, "run").lines()).contains(archives.get(2)).doesNotContain(noProfiles, fixedAddress);
    }

    @ParameterizedTest
    @CsvSource({"run, node", "ha, node", "version, node client", "upgrade, cluster client"})
    void aCommandAlsoBuildsTheArchiveOfTheNodeOnRequest(String command, String kinds) throws Exception {
        Path lib = install();
        environment.put("MILLRACE_ARCHIVE", "now");
        run(launcher, command);

        try (Stream<Path> files = Files.list(lib.resolve("archives"))) {
            assertThat(files.map(file -> file.getFileName().toString().replaceAll("-.*", "")))
                    .containsExactlyInAnyOrder(kinds.split(" ", -1));
        }
    }

    @Test
    @Tag("packages")
    void archiveCommandFailsWhenItBuildsNothing() throws Exception {
        Path lib = install();
        environment.put("FAKE_ARCHIVE_EXIT", "1");
        Run failed = run(launcher, "archive");
        assertThat(failed.exit()).isEqualTo(1);
        assertThat(failed.error()).contains("cannot build the class archive");
        assertThat(lib.resolve("archives")).isEmptyDirectory();

        environment.put("MILLRACE_ARCHIVE_DIR", launcher + "/below a file");
        Run nowhere = run(launcher, "archive");
        assertThat(nowhere.exit()).isEqualTo(1);
        assertThat(nowhere.error()).contains("cannot write the class archive to " + launcher);
    }

    @Test
    @Tag("packages")
    void aStartBuildsNoArchive() throws Exception {
        Path lib = install();
        assertThat(run(launcher, "run", "millrace.yaml").exit()).isZero();
        assertThat(trainings()).doesNotExist();
        assertThat(lib.resolve("archives")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"1g, true", "2G, false", "1024m, true", "1025m, false", "524288k, true", "4294967296, false"})
    void limitsJvmThreadsWhenMemoryIsSmall(String ram, boolean limited) throws Exception {
        install();
        environment.put("MILLRACE_JVM_OPTS", "-XX:MaxRAM=" + ram + " -Dx=y");
        assertThat(run(launcher).lines().contains("[-XX:ParallelGCThreads=2]")).isEqualTo(limited);
    }

    @ParameterizedTest
    @CsvSource({"384m, 35, 128", "512m, 45, 128", "1g, 60, 256", "2g, 30, 512"})
    void dividesSmallMemoryAsTheChartDoes(String ram, int heapPercent, int directMib) throws Exception {
        install();
        environment.put("MILLRACE_JVM_OPTS", "-XX:MaxRAM=" + ram);
        assertThat(run(launcher).lines())
                .contains("[-XX:MaxRAMPercentage=" + heapPercent + "]", "[-XX:MaxDirectMemorySize=" + directMib + "m]");
    }

    @ParameterizedTest
    @CsvSource({"256m, -Dx=y", "3g, -Dx=y", "512m, -Xmx400m", "512m, -XX:MaxRAMPercentage=70", "512m, @opts"})
    void leavesTheDivisionToJavaOrToAUserWhoSetsIt(String ram, String option) throws Exception {
        install();
        environment.put("MILLRACE_JVM_OPTS", "-XX:MaxRAM=" + ram);
        environment.put("JDK_JAVA_OPTIONS", option);
        assertThat(run(launcher).lines()).isNotEmpty().noneMatch(line -> line.matches(".*(Percentage|DirectMemory).*"));
    }

    @ParameterizedTest
    @CsvSource({
        "0::/system.slice/lb.service,     system.slice/lb.service/memory.max, true",
        "0::/system.slice/lb.service,     system.slice/memory.max,            true",
        "0::/system.slice/lb.service,     user.slice/memory.max,              false",
        "0::/,                            memory.max,                         true",
        "'4:cpu,memory:/system.slice/lb', memory/system.slice/lb/memory.limit_in_bytes, true",
        "4:memory:/docker/1f,             memory/memory.limit_in_bytes,       true"
    })
    void findsTheLimitOfItsOwnControlGroup(String membership, String limitFile, boolean limited) throws Exception {
        install();
        Path root = folder.resolve("root");
        Map<String, String> files = new HashMap<>(Map.of(
                "proc/meminfo", "MemTotal: 16000000 kB",
                "proc/self/cgroup", "1:name=systemd:/\n" + membership,
                "sys/fs/cgroup/system.slice/lb.service/memory.max", "max"));
        files.put("sys/fs/cgroup/" + limitFile, Integer.toString(256 << 20));
        for (Map.Entry<String, String> file : files.entrySet()) {
            Files.createDirectories(root.resolve(file.getKey()).getParent());
            Files.writeString(root.resolve(file.getKey()), file.getValue() + "\n");
        }
        Files.writeString(launcher, Files.readString(SCRIPT).replaceAll("/proc/|/sys/fs/", root + "$0"));

        assertThat(run(launcher).lines())
                .contains(limited ? "[-XX:ParallelGCThreads=2]" : "[-Xms128m]")
                .doesNotContain(limited ? "[-Xms128m]" : "[-XX:ParallelGCThreads=2]");
    }

    @ParameterizedTest
    @CsvSource({"check, 1000", "run, 0"})
    void offersACheckToTheKernelBeforeTheNode(String command, String score) throws Exception {
        install();
        Path file = Files.writeString(folder.resolve("score"), "0");
        Files.writeString(launcher, Files.readString(SCRIPT).replace("/proc/self/oom_score_adj", file.toString()));

        assertThat(run(launcher, command).exit()).isZero();
        assertThat(Files.readString(file).strip()).isEqualTo(score);
    }

    @Test
    void explainsThatACopyOfTheScriptCannotRun() throws Exception {
        Files.delete(tree.resolve("pom.xml"));
        Run run = run(launcher, "version");
        assertThat(run.exit()).isEqualTo(1);
        assertThat(run.error()).contains("lib/millrace-proxy.jar is missing");
    }

    /** Turns the tree into an installed one and returns its lib directory. */
    private Path install() throws IOException {
        Files.delete(tree.resolve("pom.xml"));
        Path lib = Files.createDirectory(tree.toRealPath().resolve("lib"));
        Files.createFile(lib.resolve("millrace-proxy.jar"));
        return lib;
    }

    /** The command lines of the default Java's training runs. */
    private Path trainings() {
        return folder.resolve("java-home/bin/trainings");
    }

    private record Run(long pid, int exit, List<String> lines, String error) {}

    private Run run(Path command, String... arguments) throws Exception {
        Path output = folder.resolve("output");
        Process process = start(output, command, arguments);
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        return new Run(
                process.pid(),
                process.exitValue(),
                Files.readAllLines(output),
                Files.readString(Path.of(output + ".err")));
    }

    private Process start(Path output, Path command, String... arguments) throws IOException {
        List<String> line = new ArrayList<>(List.of(command.toString()));
        line.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(line).directory(folder.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        return builder.redirectOutput(output.toFile())
                .redirectError(Path.of(output + ".err").toFile())
                .start();
    }

    /** A JDK folder whose {@code java} prints its version, process, folder, class path and arguments. */
    private Path jdk(String name, String version) throws IOException {
        Path jdk = folder.resolve(name);
        Files.createDirectories(jdk.resolve("bin"));
        Files.writeString(jdk.resolve("release"), "IMPLEMENTOR=\"Nobody\"\nJAVA_VERSION=\"" + version + "\"\n");
        script(jdk.resolve("bin/javac"), "exit 0");
        script(jdk.resolve("bin/java"), """
                if [[ $1 == -XshowSettings:properties ]]; then echo "    java.home = ${0%%/bin/java}" >&2; shift; fi
                if [[ $1 == -version ]]; then echo 'openjdk version "%1$s" 2099-01-01' >&2; exit; fi
                for option; do
                  case $option in
                    -XX:AOTCacheOutput=*) echo "$@" >>"${0%%/*}/trainings"; printf classes >"${option#*=}"; exit "${FAKE_ARCHIVE_EXIT:-0}" ;;
                  esac
                done
                echo "java %1$s"; echo "pid $$"; echo "cwd $PWD"; echo "exported ${MILLRACE_JVM_OPTS:-}"
                ignored=$(grep SigIgn /proc/$$/status)
                ((0x${ignored##*[[:space:]]} & 1)) || echo hears SIGHUP
                printf '[%%s]\\n' "$@"
                while [[ $1 != -cp ]]; do shift; done
                echo "classpath $2"
                printf '[%%s]\\n' "${@:3}"
                exit "${FAKE_EXIT:-0}"
                """.formatted(version));
        return jdk;
    }

    private void maven(String steps) throws IOException {
        Path build = Files.createDirectories(tree.resolve("packaging")).resolve("build-checkout");
        Files.copy(Path.of("..", "packaging", "build-checkout"), build);
        Path bin = Files.createDirectories(folder.resolve("maven"));
        script(
                bin.resolve("mvn"),
                "TREE='" + tree + "'\necho noise of the build\necho x >>'" + bin + "/builds'\n" + steps);
        environment.put("PATH", bin + ":/usr/bin:/bin");
    }

    private int builds() throws IOException {
        return Files.readAllLines(folder.resolve("maven/builds")).size();
    }

    private void build() throws IOException {
        Files.createDirectories(jar().getParent());
        Files.createFile(jar());
    }

    private Path jar() throws IOException {
        return tree.toRealPath().resolve("proxy/target/millrace-proxy.jar");
    }

    /** The one archive beside the jar. */
    private Path archive() throws IOException {
        try (Stream<Path> files = Files.list(jar().resolveSibling("archives"))) {
            List<Path> archives =
                    files.filter(file -> file.toString().endsWith(".jsa")).toList();
            assertThat(archives).hasSize(1);
            return archives.get(0);
        }
    }

    private static void script(Path file, String body) throws IOException {
        Files.writeString(file, "#!/usr/bin/env bash\n" + body + "\n", UTF_8);
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }
}
