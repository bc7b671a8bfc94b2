package io.millrace.proxy.testing;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs the tests of a class in a second JVM, in a network namespace that has only loopback. Fixed ports are free there,
 * and the servers that a test starts have no route out. Each test takes one parameter, a {@code @TempDir Path}.
 * Lifecycle methods do not run in that JVM.
 */
public final class OwnNetwork implements InvocationInterceptor, AfterAllCallback {

    private static final String PASSED = "own-network: passed";
    private static final String FAILED = "own-network: failed";
    private static final String REPORT = "own-network: report ";

    private @Nullable Process child;

    /** Prints a line even if the test passes. Other output appears only with a failure. */
    public static void report(String line) {
        System.out.println(REPORT + line);
    }

    @Override
    public void interceptTestMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws IOException {
        invocation.skip();
        if (child == null || !child.isAlive()) {
            child = start(call.getTargetClass());
        }
        new PrintWriter(child.outputWriter(StandardCharsets.UTF_8), true)
                .println(call.getExecutable().getName() + " "
                        + call.getArguments().get(0));
        BufferedReader in = child.inputReader(StandardCharsets.UTF_8);
        StringBuilder output = new StringBuilder();
        for (String line = in.readLine(); !PASSED.equals(line); line = in.readLine()) {
            if (line == null || line.equals(FAILED)) {
                throw new AssertionError(output.toString());
            }
            if (line.startsWith(REPORT)) {
                System.out.println(line.substring(REPORT.length()));
            }
            output.append(line).append('\n');
        }
    }

    /** It would run outside the namespace. */
    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        throw new UnsupportedOperationException("a parameterized or repeated test (expected: @Test)");
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        if (child != null) {
            child.descendants().forEach(ProcessHandle::destroyForcibly);
            child.destroyForcibly().waitFor();
        }
    }

    private static Process start(Class<?> tests) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("unshare", "-rn", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"));
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("millrace."))
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Inside.class.getName(), tests.getName()));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    /** Runs the tests that standard input names. */
    static final class Inside {
        private Inside() {}

        public static void main(String[] args) throws Exception {
            Constructor<?> constructor = Class.forName(args[0]).getDeclaredConstructor();
            constructor.setAccessible(true);
            PrintStream out = System.out;
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ", 2);
                Method test = constructor.getDeclaringClass().getDeclaredMethod(words[0], Path.class);
                test.setAccessible(true);
                try {
                    test.invoke(constructor.newInstance(), Path.of(words[1]));
                    out.println("\n" + PASSED);
                } catch (InvocationTargetException e) {
                    e.getCause().printStackTrace(out);
                    out.println("\n" + FAILED);
                }
            }
        }
    }
}
