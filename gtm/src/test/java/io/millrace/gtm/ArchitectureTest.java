package io.millrace.gtm;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Keeps the module a library with one-way package dependencies, and its answers free of clocks and I/O. */
@AnalyzeClasses(packages = "io.millrace.gtm", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {

    private static final String ROOT = "io.millrace.gtm";

    /** A package may use only those to its right. */
    private static final List<String> ORDER =
            List.of(".manager", ".answer", ".source", ".model", ".server", ".wire", ".zone", "");

    private static final String[] PURE = {ROOT + ".answer", ROOT + ".wire", ROOT + ".zone"};

    private static final Set<String> CLOCKS_AND_RANDOMNESS = Set.of(
            "java.lang.System.nanoTime",
            "java.lang.System.currentTimeMillis",
            "java.lang.Math.random",
            "java.time.Instant.now",
            "java.util.concurrent.ThreadLocalRandom.current");

    @ArchTest
    static final ArchRule usesNoOtherModuleThanHealthcheck = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.millrace.proxy..", "io.millrace.sessionsync..");

    @ArchTest
    static final ArchRule onlyTheServerMakesNativeCalls = classes()
            .that()
            .resideOutsideOfPackage(ROOT + ".server")
            .should()
            .onlyDependOnClassesThat()
            .resideOutsideOfPackages("java.lang.foreign..", "io.netty.channel.epoll..");

    @ArchTest
    static final ArchRule answersArePure = noClasses()
            .that()
            .resideInAnyPackage(PURE)
            .should()
            .accessTargetWhere(describe(
                    "reads a clock or a global random source",
                    access -> CLOCKS_AND_RANDOMNESS.contains(access.getTargetOwner()
                                    .getName() + "." + access.getTarget().getName())))
            .orShould()
            .dependOnClassesThat()
            .resideInAnyPackage("io.netty.channel..", "java.nio.channels..", "java.nio.file..");

    @ArchTest
    static void packagesAreDocumentedAndInOrder(JavaClasses classes) {
        for (JavaClass type : classes) {
            assertThat(position(type)).as("place of %s in ORDER", type).isNotNegative();
            assertThat(Path.of("src/main/java", type.getPackageName().replace('.', '/'), "package-info.java"))
                    .exists();
            assertThat(type.getDirectDependenciesFromSelf()).noneMatch(dependency -> {
                JavaClass target = dependency.getTargetClass().getBaseComponentType();
                return target.getPackageName().startsWith(ROOT) && position(target) < position(type);
            });
        }
    }

    /** A rule about a package that was renamed or removed would check nothing. */
    @ArchTest
    static void everyListedPackageExists(JavaClasses classes) {
        List<String> packages =
                classes.stream().map(JavaClass::getPackageName).distinct().toList();
        assertThat(packages).containsAll(ORDER.stream().map(name -> ROOT + name).toList());
        assertThat(PURE).allSatisfy(name -> assertThat(classes).as(name).anyMatch(resideInAPackage(name)));
    }

    @Test
    void everyListedMethodExists() throws ClassNotFoundException {
        for (String member : CLOCKS_AND_RANDOMNESS) {
            int dot = member.lastIndexOf('.');
            assertThat(Class.forName(member.substring(0, dot)).getMethods())
                    .as(member)
                    .anyMatch(method -> method.getName().equals(member.substring(dot + 1)));
        }
    }

    private static int position(JavaClass type) {
        return ORDER.indexOf(type.getPackageName().substring(ROOT.length()));
    }
}
