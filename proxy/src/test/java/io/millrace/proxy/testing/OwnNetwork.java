package io.millrace.proxy.testing;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ModifierSupport;

/**
 * Runs the tests of a class in a second JVM, in a network namespace that has only loopback. Fixed ports are free there,
 * and the servers that a test starts have no route out. The parameters of a test are paths or strings.
 * Lifecycle methods do not run in that JVM, and its processes end after the last test. Tests can share a fixture in a
 * static field, with a {@code static @TempDir Path} for its files.
 */
public class OwnNetwork implements InvocationInterceptor, AfterAllCallback {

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
                .println(call.getExecutable().getName()
                        + call.getArguments().stream().map(each -> "\t" + each).collect(Collectors.joining()));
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

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws IOException {
        interceptTestMethod(invocation, call, context);
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        if (child != null) {
            stop(child);
        }
    }

    /** The command that runs its arguments in the namespace. */
    protected List<String> wrapper() {
        return List.of("unshare", "-rn", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh");
    }

    protected void stop(Process wrapper) throws InterruptedException {
        wrapper.descendants().forEach(ProcessHandle::destroyForcibly);
        wrapper.destroyForcibly().waitFor();
    }

    private Process start(Class<?> tests) throws IOException {
        List<String> command = new ArrayList<>(wrapper());
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("millrace."))
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Inside.class.getName(), tests.getName()));
        AnnotationSupport.findAnnotatedFieldValues(tests, TempDir.class).forEach(path -> command.add(path.toString()));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    /** Runs the tests that standard input names. */
    static final class Inside {
        private Inside() {}

        public static void main(String[] args) throws Exception {
            Constructor<?> constructor = Class.forName(args[0]).getDeclaredConstructor();
            constructor.setAccessible(true);
            Class<?> tests = constructor.getDeclaringClass();
            int next = 1;
            for (Field directory :
                    AnnotationSupport.findAnnotatedFields(tests, TempDir.class, ModifierSupport::isStatic)) {
                directory.setAccessible(true);
                directory.set(null, Path.of(args[next++]));
            }
            PrintStream out = System.out;
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split("\t", -1);
                Method test = Stream.of(tests.getDeclaredMethods())
                        .filter(each -> each.getName().equals(words[0]))
                        .findFirst()
                        .orElseThrow();
                Object[] arguments = new Object[words.length - 1];
                Arrays.setAll(
                        arguments,
                        i -> test.getParameterTypes()[i] == Path.class ? Path.of(words[i + 1]) : words[i + 1]);
                test.setAccessible(true);
                try {
                    test.invoke(constructor.newInstance(), arguments);
                    out.println("\n" + PASSED);
                } catch (InvocationTargetException e) {
                    e.getCause().printStackTrace(out);
                    out.println("\n" + FAILED);
                }
            }
        }
    }
}
