package io.millrace.proxy.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/**
 * The log of the process: one line for each event on standard error, written by a thread of its own. {@link ProcessLog} sets the level and format.
 *
 * <p>{@link LogProvider} starts it.
 *
 * <p>Why: an XML configuration takes a third of the time the process has to start.
 */
public final class LogSetup extends ContextAwareBase implements Configurator {

    /** Lines waiting for a slow terminal or disk; some MiB at most. */
    private static final int QUEUED_LINES = 8192;

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        ProcessLog.takeOver();
        start(context);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /** The log of a context on standard error. */
    static void start(LoggerContext context) {
        start(context, System.err, QUEUED_LINES);
    }

    /** The log of a context, written to {@code out}. */
    static void start(LoggerContext context, PrintStream out, int queuedLines) {
        BoundedLog log = new BoundedLog(queuedLines);
        log.setContext(context);
        LogLines lines = new LogLines(out, log);
        lines.setContext(context);
        lines.start();
        log.addAppender(lines);
        log.start();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.INFO);
        root.addAppender(log);
        // Changes made through the admin API are audited at every log level.
        for (String audit : List.of(
                "node.admin.Service",
                "node.admin.AlarmTests",
                "control.admin.Steering",
                "control.admin.LogLevelRoutes")) {
            context.getLogger("io.millrace.proxy." + audit).setLevel(Level.INFO);
        }
        // That a connection of a member ended, of which the cluster's library warns, is told by the change of members.
        context.getLogger("org.jgroups").setLevel(Level.ERROR);
        // Flow control warns only of settings that can stall replication.
        context.getLogger("org.jgroups.protocols.UFC").setLevel(Level.WARN);
        context.getLogger("io.millrace.sessionsync.engine.MemberTcp").setLevel(Level.OFF);
        // It would warn on every lookup of a name server that omits the question; NAME_LOST reports what matters.
        context.getLogger("io.netty.resolver.dns.DnsQueryContext").setLevel(Level.ERROR);
        // It would warn on a host without a network card, although random channel IDs do as well.
        context.getLogger("io.netty.util.internal.MacAddressUtil").setLevel(Level.ERROR);
    }

    /** Work that may fail. */
    interface Work {
        int run() throws IOException;
    }

    /** Does {@code work} and logs nothing meanwhile, whichever thread has something to say. */
    static int silently(Work work) throws IOException {
        ProcessLog.mute(true);
        try {
            return work.run();
        } finally {
            ProcessLog.mute(false);
        }
    }
}
