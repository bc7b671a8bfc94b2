package io.millrace.proxy;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.SimpleConditionEvent.violated;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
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

/** The rules of how the packages of the proxy may know each other, and of what none of them does. */
@AnalyzeClasses(packages = "io.millrace.proxy", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {

    private static final String ROOT = "io.millrace.proxy.";

    /** The way of the bytes. A package knows itself and those behind it, never one before it; so there are no cycles. */
    private static final List<String> ORDER = List.of(
            "cli",
            "ha",
            "demo",
            "rehearsal",
            "admin",
            "admin.report",
            "node",
            "drill.report",
            "drill",
            "capacity",
            "decision",
            "otlp",
            "metrics",
            "name",
            "health",
            "listener",
            "http",
            "policy.files",
            "policy.gzip",
            "policy.guard",
            "policy",
            "l4",
            "l4.udp",
            "http.h2",
            "accesslog",
            "log",
            "route",
            "http.wire",
            "client",
            "pool",
            "balance",
            "session",
            "upstream",
            "egress",
            "proxyprotocol",
            "tls",
            "bandwidth",
            "socket",
            "loop",
            "tally",
            "trace",
            "config");

    /** Logic without Netty, clock, chance or threads; it knows the JDK and itself. */
    private static final String[] PURE = {ROOT + "balance..", ROOT + "route..", ROOT + "http.wire.."};

    /** The only packages that may use all of Netty. */
    private static final String[] CHANNEL_USERS = {
        ROOT + "socket..",
        ROOT + "loop..",
        ROOT + "ha..",
        ROOT + "health..",
        ROOT + "name..",
        ROOT + "tls..",
        ROOT + "http.h2..",
        ROOT + "admin.."
    };

    /** The only classes that read a clock. */
    private static final Set<String> CLOCK_READERS = Set.of(ROOT + "loop.NanoClock", ROOT + "loop.WallClock");

    private static final Set<String> NETTY_FOR_ALL = Set.of(
            "io.netty.buffer.ByteBuf",
            "io.netty.buffer.ByteBufAllocator",
            "io.netty.channel.EventLoop",
            "io.netty.util.ByteProcessor",
            "io.netty.util.concurrent.Future");

    private static final Set<String> CLOCKS = Set.of(
            "java.lang.System.nanoTime",
            "java.lang.System.currentTimeMillis",
            "java.time.Instant.now",
            "java.time.LocalDateTime.now",
            "java.time.OffsetDateTime.now",
            "java.time.ZonedDateTime.now",
            "java.time.Clock.systemUTC",
            "java.time.Clock.systemDefaultZone",
            "java.time.Clock.system",
            "java.time.InstantSource.system");

    private static final Set<String> CHANCE =
            Set.of("java.util.concurrent.ThreadLocalRandom.current", "java.lang.Math.random");

    private static final Set<String> SLEEPS = Set.of(
            "java.lang.Thread.sleep",
            "java.util.concurrent.TimeUnit.sleep",
            "java.util.concurrent.locks.LockSupport.parkNanos");

    @ArchTest
    static final ArchRule packagesKnowOnlyThoseBehindThem =
            classes().that().doNotHaveSimpleName("package-info").should(knowOnlyPackagesBehindTheirOwn());

    @ArchTest
    static final ArchRule purePackagesKnowOnlyTheJdkAndThemselves = classes()
            .that()
            .resideInAnyPackage(PURE)
            .should()
            .onlyDependOnClassesThat(describe("are of the JDK or pure", ArchitectureTest::isOfJdkOrPure));

    @ArchTest
    static final ArchRule purePackagesStartNoThreadsAndTouchNoDevices = noClasses()
            .that()
            .resideInAnyPackage(PURE)
            .should()
            .dependOnClassesThat(describe("are threads or devices", ArchitectureTest::isThreadOrDevice));

    /** Of Netty, the protocols know buffers only, and the loop they run on; sockets are those of the package for them. */
    @ArchTest
    static final ArchRule channelsAreKnownOnlyWhereSocketsAreMade = noClasses()
            .that()
            .resideOutsideOfPackages(CHANNEL_USERS)
            .should()
            .dependOnClassesThat(describe(
                    "are of Netty, but for buffers and event loops",
                    type -> type.getPackageName().startsWith("io.netty.") && !NETTY_FOR_ALL.contains(type.getName())));

    @ArchTest
    static final ArchRule onlyTheNamedClassesReadAClock = noClasses()
            .that(describe("are not named as clock readers", type -> !CLOCK_READERS.contains(outermost(type))))
            .should()
            .accessTargetWhere(isOneOf(CLOCKS));

    @ArchTest
    static final ArchRule nobodyAsksForChanceInPassing = noClasses().should().accessTargetWhere(isOneOf(CHANCE));

    @ArchTest
    static final ArchRule nobodySleeps = noClasses().should().accessTargetWhere(isOneOf(SLEEPS));

    @ArchTest
    static final ArchRule packagesAreFeaturesNotLeftovers = noClasses()
            .should()
            .resideInAnyPackage("..util..", "..utils..", "..common..", "..impl..", "..manager..", "..helper..");

    /** A rule about a package that was renamed or removed would check nothing. */
    @ArchTest
    static void everyListedPackageExists(JavaClasses classes) {
        List<String> packages =
                classes.stream().map(JavaClass::getPackageName).distinct().toList();
        assertThat(packages).containsAll(ORDER.stream().map(name -> ROOT + name).toList());
        assertThat(PURE).allSatisfy(name -> assertThat(classes).as(name).anyMatch(resideInAPackage(name)));
        assertThat(CHANNEL_USERS)
                .allSatisfy(name -> assertThat(classes).as(name).anyMatch(resideInAPackage(name)));
    }

    @Test
    void everyListedMethodExists() throws ClassNotFoundException {
        for (String member :
                Stream.of(CLOCKS, CHANCE, SLEEPS).flatMap(Set::stream).toList()) {
            int dot = member.lastIndexOf('.');
            assertThat(Class.forName(member.substring(0, dot)).getMethods())
                    .as(member)
                    .anyMatch(method -> method.getName().equals(member.substring(dot + 1)));
        }
    }

    @ArchTest
    static void everyExceptionToARuleIsNeeded(JavaClasses classes) {
        assertThat(classes.stream()
                        .filter(type -> type.getAccessesFromSelf().stream().anyMatch(isOneOf(CLOCKS)))
                        .map(ArchitectureTest::outermost))
                .containsAll(CLOCK_READERS);
        assertThat(classes.stream()
                        .filter(resideOutsideOfPackages(CHANNEL_USERS))
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .map(dependency -> dependency.getTargetClass().getName())
                        .filter(name -> name.startsWith("io.netty."))
                        .distinct())
                .containsAll(NETTY_FOR_ALL);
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

    private static boolean isOfJdkOrPure(JavaClass type) {
        JavaClass component = type.getBaseComponentType();
        return component.isPrimitive()
                || JavaClass.Predicates.resideInAnyPackage("java..", "org.jspecify..", "com.google.re2j..")
                        .test(component)
                || JavaClass.Predicates.resideInAnyPackage(PURE).test(component);
    }

    private static boolean isThreadOrDevice(JavaClass type) {
        return type.isAssignableTo(Thread.class)
                || type.isAssignableTo(java.util.concurrent.Executor.class)
                || JavaClass.Predicates.resideInAnyPackage(
                                "java.io..", "java.net..", "java.nio.channels..", "java.nio.file..")
                        .test(type);
    }

    private static DescribedPredicate<JavaAccess<?>> isOneOf(Set<String> members) {
        return describe(
                "is one of " + members,
                access -> members.contains(access.getTargetOwner().getName() + "."
                        + access.getTarget().getName()));
    }

    private static String outermost(JavaClass type) {
        return type.getEnclosingClass().map(ArchitectureTest::outermost).orElse(type.getName());
    }
}
