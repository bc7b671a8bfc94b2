package io.millrace.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.ArchTest;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.net.transfer.TransferMessage;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The architecture rules for what a node stores, shares with its cluster and passes on in an upgrade. */
final class StateRules {

    /** The tests of formats find a declaration only as a constant. */
    @ArchTest
    static void topicsKindsAndMessagesAreConstants(JavaClasses classes) {
        assertThat(classes.stream().filter(StateRules::createsWithoutConstant).map(JavaClass::getSimpleName))
                .containsExactlyInAnyOrder("StateMessage", "TransferChannel");
    }

    /** {@code ClusterUpgrade} and {@code StateFile} also pass on the topics and kinds of other releases. */
    @ArchTest
    static void onlyDeclaredTopicsAndKindsAreUsed(JavaClasses classes) {
        assertThat(users(classes, "NodeReports.(publish|current)")).containsOnly("ReportTopic", "ClusterUpgrade");
        assertThat(users(classes, "RecordKey.<init>")).containsOnly("RecordKind", "StateFile");
        assertThat(users(classes, "RecordKey.kind")).containsOnly("RecordKind", "StateFile", "Decisions");
    }

    /** The others write logs, sockets, copies of static files and jars, and the output of a command. */
    @ArchTest
    static void onlyTheStoreWritesState(JavaClasses classes) {
        JavaClasses ofNode = classes.that(JavaClass.Predicates.resideOutsideOfPackage("..proxy.cli.."));
        String changes = "Files.(write.*|move|copy|create.*|delete.*|new(OutputStream|BufferedWriter|ByteChannel))"
                + "|(Asynchronous)?FileChannel.open|(FileOutputStream|FileWriter|RandomAccessFile).<init>"
                + "|File.(renameTo|delete|mkdirs?|create.*)";
        assertThat(users(ofNode, changes))
                .containsOnly(
                        "StateDirectory",
                        "StoredFiles",
                        "FileDestination",
                        "DeviceDestination",
                        "Rotation",
                        "StandardOutput",
                        "SocketFile",
                        "SocketPermissions",
                        "OpenFile",
                        "FileSnapshot",
                        "SpoolFile",
                        "PluginJar",
                        "DrillCommand");
    }

    /** {@code PrivateFilesFeature} takes the path only to hide it. {@code UndoneReload} reads before a node exists. */
    @ArchTest
    static void featuresReachTheStateDirectoryOnlyThroughTheStore(JavaClasses classes) {
        JavaClasses features = classes.that(JavaClass.Predicates.resideInAPackage("..proxy.feature.."));
        assertThat(users(features, "NodeConfig.stateDir|StateDirectory.(?!files|scratchDirectory).*"))
                .containsOnly("PrivateFilesFeature");
        assertThat(users(classes, "StateDirectory.<init>"))
                .containsOnly("Node", "DefaultStateDirectory", "UndoneReload");
    }

    private static boolean createsWithoutConstant(JavaClass user) {
        return Stream.of(ReportTopic.class, RecordKind.class, StateMessage.class, TransferMessage.Kind.class)
                .anyMatch(type -> {
                    List<JavaAccess<?>> creations = user.getAccessesFromSelf().stream()
                            .filter(access -> access.getTargetOwner().isEquivalentTo(type)
                                    && access.getName().equals("<init>"))
                            .toList();
                    long constants = user.getFields().stream()
                            .filter(field -> field.getRawType().isEquivalentTo(type))
                            .filter(field ->
                                    field.getModifiers().containsAll(Set.of(JavaModifier.STATIC, JavaModifier.FINAL)))
                            .count();
                    return creations.size() != constants
                            || !creations.stream()
                                    .allMatch(access ->
                                            access.getOrigin().getName().equals("<clinit>"));
                });
    }

    /** The top-level classes that use a member whose {@code Class.name} matches. */
    private static Stream<String> users(JavaClasses classes, String members) {
        Predicate<String> matches = Pattern.compile(members).asMatchPredicate();
        return classes.stream()
                .filter(type -> type.getAccessesFromSelf().stream()
                        .anyMatch(access ->
                                matches.test(access.getTargetOwner().getSimpleName() + "." + access.getName())))
                .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""));
    }
}
