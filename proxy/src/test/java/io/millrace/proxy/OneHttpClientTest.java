package io.millrace.proxy;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.millrace.healthcheck.http.OutgoingHttp;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** No module of the product sets up an HTTP client beside {@link OutgoingHttp}. */
@AnalyzeClasses(
        packages = {"io.millrace.proxy", "io.millrace.healthcheck", "io.millrace.gtm", "io.millrace.sessionsync"},
        importOptions = {DoNotIncludeTests.class, OneHttpClientTest.Candidates.class})
class OneHttpClientTest {
    private static final Pattern SET_UP =
            Pattern.compile("java.net.http.HttpClient.new.*|java.net.URL.(open|getContent).*|.*OutgoingHttp.<init>.*"
                    + "|org.apache.hc.*Client(s|Builder)[.](create|custom).*");

    /** The client itself, and those that have no node to ask for the client. The demo's load is traffic, and LibraryVersions opens only a jar. */
    private static final Set<String> OWNERS = Set.of(
            "ServerClient",
            "LibraryVersions",
            "NodeFeatures",
            "Alarms",
            "AdminClient",
            "ReadinessCheck",
            "DemoTraffic");

    @ArchTest
    static final ArchRule othersGetTheClientFromTheirContext = noClasses()
            .should()
            .accessTargetWhere(
                    describe("sets up an HTTP client", access -> isSetUp(access) && !OWNERS.contains(owner(access))));

    @ArchTest
    static void eachOwnerHasOneSetUpAndOnlyThreeUseAnotherClient(JavaClasses classes) {
        List<JavaAccess<?>> setUps = classes.stream()
                .flatMap(type -> type.getAccessesFromSelf().stream())
                .filter(OneHttpClientTest::isSetUp)
                .toList();
        assertThat(setUps).map(OneHttpClientTest::owner).containsExactlyInAnyOrderElementsOf(OWNERS);
        assertThat(setUps)
                .filteredOn(access -> !access.getTargetOwner().isEquivalentTo(OutgoingHttp.class))
                .map(OneHttpClientTest::owner)
                .containsOnly("ServerClient", "LibraryVersions", "DemoTraffic");
    }

    @Test
    void theRuleFindsEachKindOfCopy() {
        JavaClasses copies =
                new ClassFileImporter().withImportOption(new Candidates()).importClasses(Copies.class);
        assertThat(othersGetTheClientFromTheirContext
                        .evaluate(copies)
                        .getFailureReport()
                        .getDetails())
                .hasSize(5);
    }

    /** Saves seconds: only a class file that names one of the types can break the rule. */
    static final class Candidates implements ImportOption {
        @Override
        public boolean includes(Location location) {
            try (InputStream in = location.asURI().toURL().openStream()) {
                String bytes = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
                return Stream.of("java/net/URL", "java/net/http/HttpClient", "org/apache/hc", "OutgoingHttp")
                        .anyMatch(bytes::contains);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    static final class Copies {
        List<Object> all(URL url) throws IOException {
            Supplier<HttpClient> reference = HttpClient::newHttpClient;
            return List.of(
                    reference, HttpClient.newBuilder(), url.openConnection(), url.openStream(), new OutgoingHttp());
        }
    }

    private static boolean isSetUp(JavaAccess<?> access) {
        return SET_UP.matcher(access.getTarget().getFullName()).matches();
    }

    private static String owner(JavaAccess<?> access) {
        return access.getOriginOwner().getName().replaceFirst(".*\\.", "");
    }
}
