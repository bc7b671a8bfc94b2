package io.millrace.sessionsync;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.SimpleConditionEvent.violated;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules that keep this a library of pure decisions, of use to other programs than the proxy. */
@AnalyzeClasses(packages = "io.millrace.sessionsync", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {

    private static final String ROOT = "io.millrace.sessionsync";

    /** From what follows to what it follows from; a package knows itself and those behind it, never one before it. */
    private static final List<String> ORDER = List.of(
            ".engine",
            ".gossip",
            ".replicate",
            ".shared",
            ".cluster",
            ".publish",
            ".wire",
            ".control",
            ".table",
            ".clock",
            ".key",
            "");

    private static final Set<String> CLOCKS_AND_CHANCE = Set.of(
            "java.lang.System.nanoTime",
            "java.lang.System.currentTimeMillis",
            "java.lang.Thread.sleep",
            "java.lang.Math.random",
            "java.time.Instant.now",
            "java.time.Clock.systemUTC",
            "java.util.concurrent.ThreadLocalRandom.current");

    /** Where threads, clocks and the cluster library are: all else is decisions. */
    private static final String ENGINE = ROOT + ".engine..";

    @ArchTest
    static final ArchRule knowsOnlyTheJdk = classes()
            .that()
            .resideOutsideOfPackage(ENGINE)
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage("java..", "com.sun.management..", "org.jspecify..", "io.millrace.sessionsync..");

    @ArchTest
    static final ArchRule startsNoThreads = noClasses()
            .that()
            .resideOutsideOfPackage(ENGINE)
            .should()
            .accessTargetWhere(target(owner(assignableTo(Thread.class))))
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(java.util.concurrent.ExecutorService.class);

    @ArchTest
    static final ArchRule readsNoClockAndAsksForNoChance = noClasses()
            .that()
            .resideOutsideOfPackage(ENGINE)
            .should()
            .accessTargetWhere(describe(
                    "is one of " + CLOCKS_AND_CHANCE,
                    access -> CLOCKS_AND_CHANCE.contains(access.getTargetOwner().getName() + "."
                            + access.getTarget().getName())));

    @ArchTest
    static final ArchRule packagesKnowOnlyThoseBehindThem =
            classes().that().doNotHaveSimpleName("package-info").should(knowOnlyPackagesBehindTheirOwn());

    /** A rule about a package that was renamed or removed would check nothing. */
    @ArchTest
    static void everyListedPackageExists(JavaClasses classes) {
        List<String> packages =
                classes.stream().map(JavaClass::getPackageName).distinct().toList();
        assertThat(packages).containsAll(ORDER.stream().map(name -> ROOT + name).toList());
        assertThat(classes).as(ENGINE).anyMatch(resideInAPackage(ENGINE));
    }

    @Test
    void everyListedMethodExists() throws ClassNotFoundException {
        for (String member : CLOCKS_AND_CHANCE) {
            int dot = member.lastIndexOf('.');
            assertThat(Class.forName(member.substring(0, dot)).getMethods())
                    .as(member)
                    .anyMatch(method -> method.getName().equals(member.substring(dot + 1)));
        }
    }

    @Test
    void everyPackageSaysWhatItIs() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
            Stream<Path> packages = files.filter(file -> file.toString().endsWith(".java"))
                    .map(Path::getParent)
                    .distinct();
            assertThat(packages)
                    .isNotEmpty()
                    .allSatisfy(folder ->
                            assertThat(folder.resolve("package-info.java")).exists());
        }
    }

    private static ArchCondition<JavaClass> knowOnlyPackagesBehindTheirOwn() {
        return new ArchCondition<>("know only packages behind their own in " + ORDER) {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                if (position(type) < 0) {
                    events.add(violated(type, type.getName() + " is in a package without a place in " + ORDER));
                }
                for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                    JavaClass target = dependency.getTargetClass().getBaseComponentType();
                    if (target.getPackageName().startsWith(ROOT) && position(target) < position(type)) {
                        events.add(violated(type, dependency.getDescription()));
                    }
                }
            }
        };
    }

    private static int position(JavaClass type) {
        String name = type.getPackageName();
        return name.startsWith(ROOT) ? ORDER.indexOf(name.substring(ROOT.length())) : -1;
    }
}
