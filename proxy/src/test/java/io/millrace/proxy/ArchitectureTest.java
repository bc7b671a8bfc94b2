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
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.node.Features;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of how the packages of the proxy may know each other, and of what none of them does. */
@AnalyzeClasses(packages = "io.millrace.proxy", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {

    private static final String ROOT = "io.millrace.proxy.";

    private static final String FEATURE = "feature";

    /**
     * The groups, and the packages within each. A package uses only itself and those after it, so there are no cycles.
     * The features are not listed: {@code node.Features} gives their order.
     */
    private static final List<String> ORDER = List.of("""
            cli cli.upgrade cli.demo cli.warmup
            node.admin node.reload node node.problems node.metrics node.cluster
            feature
            control control.client control.admin control.report control.decision control.store
            traffic.upgrade traffic.listener traffic.http.downstream traffic.http.upstream traffic.http
                traffic.guard traffic.policy traffic.l4 traffic.l4.udp traffic.h3 traffic.h2 traffic.tap traffic.accesslog
                traffic.spool traffic.log traffic.route traffic.wire traffic.client
            backend.name backend.health backend.pool backend.balance backend.session backend.upstream backend.overload
            net.egress net.proxyprotocol net.quic net.tls net.tls.keys net.tls.hello net.bandwidth net.socket net.transfer net.loop
            stats.metrics stats.tally stats.outcome stats.trace
            config.ConfigReader config.include config.foreign
            config.spec config.route config config.policy config.tls config.value config.schema
                config.ConfigProblem""".split("\\s+"));

    /** Released classes that stay in {@code config}, but have the place in the order that their value names. */
    private static final Map<String, String> PLACED_APART = Map.of(
            "config.ConfigReader", "config.ConfigReader",
            "config.ConfigText", "config.ConfigReader",
            "config.ConfigProblem", "config.ConfigProblem",
            "config.Protocol", "config.ConfigProblem");

    /** Logic without Netty, clock, chance or threads; it knows the JDK and itself. */
    private static final String[] PURE = {ROOT + "backend.balance..", ROOT + "traffic.route..", ROOT + "traffic.wire.."
    };

    /** The only packages of the core that may use all of Netty. */
    private static final String[] CHANNEL_USERS = {
        ROOT + "net.socket..",
        ROOT + "net.transfer..",
        ROOT + "net.loop..",
        ROOT + "backend.health..",
        ROOT + "backend.name..",
        ROOT + "net.tls..",
        ROOT + "net.quic..",
        ROOT + "traffic.h2..",
        ROOT + "traffic.h3..",
        ROOT + "control.admin..",
        ROOT + "node.admin..",
        ROOT + "cli.warmup.."
    };

    /** The only classes that read a clock. */
    private static final Set<String> CLOCK_READERS = Set.of(ROOT + "net.loop.NanoClock", ROOT + "net.loop.WallClock");

    private static final Set<String> NETTY_FOR_ALL = Set.of(
            "io.netty.util.collection.LongObjectHashMap",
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
    static final ArchRule packagesKnowOnlyThoseBehindThem = classes()
            .that()
            .doNotHaveSimpleName("package-info")
            .and()
            .resideOutsideOfPackage("io.millrace.proxy")
            .should(knowOnlyPackagesBehindTheirOwn());

    @ArchTest
    static final ArchRule theEmbeddingApiIsAboveAllPackages = classes()
            .that()
            .resideInAPackage("io.millrace.proxy")
            .should()
            .onlyHaveDependentClassesThat()
            .resideInAPackage("io.millrace.proxy");

    @ArchTest
    static void theEmbeddingApiExposesNoInternalType(JavaClasses classes) {
        assertThat(classes.that(resideInAPackage("io.millrace.proxy")).stream()
                        .flatMap(type -> type.getMembers().stream())
                        .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                        .flatMap(member -> member.getAllInvolvedRawTypes().stream())
                        .map(JavaClass::getPackageName))
                .isNotEmpty()
                .allMatch(name -> name.matches("java\\..*|io.millrace.(proxy|plugin)|io.micrometer.core.instrument"));
    }

    @ArchTest
    static final ArchTests state = ArchTests.in(StateRules.class);

    @ArchTest
    static final ArchRule onlyTheListNamesAFeature = noClasses()
            .that(describe("are of the core", type -> !isFeature(type) && !type.isEquivalentTo(Features.class)))
            .should()
            .dependOnClassesThat(describe("are of a feature", ArchitectureTest::isFeature));

    /** These are public only for the connections in the subpackages. */
    @ArchTest
    static final ArchRule thePartsOfAnExchangeStayInsideHttp = classes()
            .that()
            .haveNameMatching(
                    ROOT + "traffic.http.(BackendCall|Repeats|ResponseReceiver|PrivateUpstreams?"
                            + "|UpstreamStream|BodyReader|BodyWriter|Outgoing|FieldLines|ResponseHeadWriter|WebSocketHandshake)")
            .should()
            .onlyHaveDependentClassesThat()
            .resideInAPackage(ROOT + "traffic.http..");

    /** So a feature that no later one uses can be deleted. A policy uses no feature, and none uses it. */
    @ArchTest
    static void aFeatureUsesOnlyTheFeaturesBeforeIt(JavaClasses classes) {
        List<String> listed = Extensions.of(Feature.class).stream()
                .map(feature -> directory(feature.getClass().getPackageName()))
                .filter(directory -> !directory.startsWith("policy."))
                .toList();
        for (JavaClass type : classes.that(describe("are of a feature", ArchitectureTest::isFeature))) {
            String own = directory(type.getPackageName());
            List<String> allowed = listed.subList(0, Math.max(0, listed.indexOf(own)));
            assertThat(type.getDirectDependenciesFromSelf().stream()
                            .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                            .filter(ArchitectureTest::isFeature)
                            .map(target -> directory(target.getPackageName())))
                    .as(type.getName())
                    .allMatch(used -> used.equals(own) || allowed.contains(used));
        }
    }

    @ArchTest
    static void everyFeatureIsInTheList(JavaClasses classes) {
        assertThat(classes.stream()
                        .filter(type -> type.isAssignableTo(Feature.class) && !type.isInterface())
                        .map(JavaClass::getName))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(Extensions.of(Feature.class).stream()
                        .map(feature -> feature.getClass().getName())
                        .toList());
    }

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
            .and(describe("are of the core or a policy", ArchitectureTest::isCoreOrPolicy))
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
        assertThat(packages)
                .containsAll(ORDER.stream()
                        .filter(name -> !name.equals(FEATURE) && !PLACED_APART.containsValue(name))
                        .map(name -> ROOT + name)
                        .toList());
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
                        .filter(ArchitectureTest::isCoreOrPolicy)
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
        if (!name.startsWith(ROOT)) {
            return -1;
        }
        String place = isFeature(type) ? FEATURE : name.substring(ROOT.length());
        return ORDER.indexOf(PLACED_APART.getOrDefault(outermost(type).substring(ROOT.length()), place));
    }

    private static boolean isFeature(JavaClass type) {
        return type.getPackageName().startsWith(ROOT + FEATURE + ".");
    }

    private static boolean isCoreOrPolicy(JavaClass type) {
        return !isFeature(type) || directory(type.getPackageName()).startsWith("policy");
    }

    /** The directory of the feature or policy that a package belongs to, such as "drill" or "policy.auth". */
    private static String directory(String packageName) {
        return packageName.replaceFirst(".*\\.feature\\.((?:policy\\.)?\\w+).*", "$1");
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
