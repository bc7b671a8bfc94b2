package io.millrace.proxy.cli;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The command line's log for a program that uses {@code ConfigReader} and {@code Node} directly. Without it, Logback
 * would write debug lines to that program's standard output. Logback finds this class by its service file.
 *
 * <p>It does nothing if the program itself or the embedding API asks for the first logger.
 */
@NullMarked
public final class DirectUseLog extends ContextAwareBase implements Configurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        List<String> callers = StackWalker.getInstance()
                .walk(frames ->
                        frames.skip(1).map(StackWalker.StackFrame::getClassName).toList());
        boolean direct = callers.stream().anyMatch(name -> name.matches("io\\.millrace\\.proxy\\.[a-z].*"))
                && !callers.contains("io.millrace.proxy.Millrace");
        return direct ? new LogSetup().configure(context) : ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
}
