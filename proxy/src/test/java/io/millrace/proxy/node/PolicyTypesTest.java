package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.spec.PolicySpec;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every policy is wired. */
final class PolicyTypesTest {

    @Test
    void theListOfFeaturesHasEveryPolicyOnce() throws Exception {
        Path classes = Path.of(Features.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        List<String> written = new ArrayList<>();
        try (Stream<Path> files = Files.walk(classes.resolve("io/millrace/proxy/feature"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                String name = classes.relativize(file)
                        .toString()
                        .replace(".class", "")
                        .replace('/', '.');
                Class<?> type = Class.forName(name, false, Features.class.getClassLoader());
                if (PolicyKey.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers())) {
                    written.add(name);
                }
            }
        }

        // The Kubernetes controller adds this guard to its routes itself, and no file can name it.
        assertThat(written.remove("io.millrace.proxy.feature.kubernetes.ingress.ClientAuthGuard$Type"))
                .isTrue();
        assertThat(PolicySpec.TYPES)
                .isNotEmpty()
                .hasOnlyElementsOfType(PolicyType.class)
                .map(type -> type.getClass().getName())
                .containsExactlyInAnyOrderElementsOf(written);
    }

    @Test
    void noTwoPoliciesShareAKey() {
        assertThat(PolicySpec.TYPES).map(type -> type.key().name()).doesNotHaveDuplicates();
    }
}
