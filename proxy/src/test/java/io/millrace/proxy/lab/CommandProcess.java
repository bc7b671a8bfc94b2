package io.millrace.proxy.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the command line from the test's classes, in a JVM that starts quickly. */
public final class CommandProcess {

    private CommandProcess() {}

    public static ChildProcess start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                // A build under nohup would pass on an ignored SIGHUP.
                "env",
                "--default-signal=HUP",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx256m",
                "-Dmillrace.rehearsal.exchanges=0",
                "-Dio.netty.leakDetection.level=disabled",
                "-cp",
                System.getProperty("java.class.path"),
                "io.millrace.proxy.cli.Main"));
        command.addAll(List.of(arguments));
        return new ChildProcess(Map.of(), command.toArray(String[]::new));
    }
}
