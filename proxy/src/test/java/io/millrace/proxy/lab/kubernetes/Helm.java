package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs helm on the chart, with its caches and its {@code kubeconfig} in the directory. */
record Helm(Path directory, Path chart) {
    static final String RELEASE = "edge";
    static final String NAMESPACE = "millrace";
    static final String IMAGE = "registry.example.com/millrace";
    static final Path CHART = Path.of("..", "packaging", "helm", "millrace");

    Helm(Path directory) {
        this(directory, CHART);
    }

    /** Runs a command that takes a release and a chart, such as {@code upgrade --install}. */
    Shell.Result attempt(String command, String values) throws IOException, InterruptedException {
        Files.writeString(directory.resolve("values.yaml"), values);
        return Shell.HOST.attempt("""
                exec env -i HOME="$2" KUBECONFIG="$2/kubeconfig" "$1" $3 "$4" "$5" --namespace "$6" \
                    --set image.repository="$7" --values "$2/values.yaml"
                """, Programs.helm(), directory, command, RELEASE, chart, NAMESPACE, IMAGE);
    }

    /** The output of a command that must succeed without a warning. */
    String run(String command, String values) throws IOException, InterruptedException {
        Shell.Result result = attempt(command, values);
        assertThat(result.exit()).as("%s", result.output()).isZero();
        assertThat(result.output()).doesNotContainIgnoringCase("warning");
        return result.output();
    }
}
