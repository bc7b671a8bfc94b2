package io.millrace.proxy.cli;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.proxy.node.Versions;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;

/**
 * The {@code millrace} process.
 *
 * <p>Errors: exit code 0 = fine, 1 = failed at run time, 2 = wrong command line or configuration; what went wrong is
 * one block on standard error.
 */
public final class Main {

    private Main() {}

    /** Runs one command and leaves with its exit code. */
    public static void main(String[] args) throws InterruptedException {
        // Loading the command line library would take several times as long.
        if (args.length == 1 && (args[0].equals("--version") || args[0].equals("version"))) {
            System.out.println(String.join(System.lineSeparator(), Versions.lines()));
            return;
        }
        prepareProcess();
        PrintWriter err = new PrintWriter(System.err, true);
        System.exit(
                isPlainRun(args)
                        ? Foreground.run(Path.of(args[1]), List.of(args), err)
                        : Commands.execute(out(), err, args));
    }

    static void prepareProcess() {
        LogProvider.announce();
        configureLibraries();
        ProcessLaunch.avoidSpawnHelper();
        EnvironmentProxy.install(System.getenv());
    }

    /**
     * Whether these words can be nothing but {@code run FILE}.
     *
     * <p>Why: the library that reads command lines takes a quarter of the time from the start to the first byte served.
     */
    static boolean isPlainRun(String[] args) {
        return args.length == 2 && args[0].equals("run") && !args[1].isEmpty() && args[1].charAt(0) != '-';
    }

    /** These settings apply to the whole JVM, so an embedded node does without them. */
    private static void configureLibraries() {
        // Netty then sets one timerfd when the next deadline changes, instead of a kernel timer for each wait.
        System.setProperty("io.netty.channel.epoll.epollWaitThreshold", "0");
        // The nesting limit for keys and PKCS#12 files. Its default is 64.
        System.setProperty("org.bouncycastle.asn1.max_cons_depth", "32");
    }

    private static PrintWriter out() {
        return new PrintWriter(System.out, true);
    }
}
