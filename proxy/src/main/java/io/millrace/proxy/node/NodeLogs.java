package io.millrace.proxy.node;

import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.LineSink;
import io.millrace.proxy.traffic.accesslog.LineSinks;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The access logs of a node, by listener name, and the logs of its features. */
@NullMarked
final class NodeLogs implements NodePart<Map<String, AccessLog>> {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private final LineSinks sinks;
    private final Function<Config, List<AccessLogConfig>> further;
    private LineSinks.Opened prepared = LineSinks.Opened.NONE;
    private List<ConfigProblem> reported = List.of();

    NodeLogs(int workers, Function<Config, List<AccessLogConfig>> further) {
        this.further = further;
        sinks = new LineSinks(workers);
    }

    @Override
    public Prepared<Map<String, AccessLog>> prepare(Config next) throws ConfigChangeException {
        List<ConfigProblem> problems = new ArrayList<>();
        LineSinks.Opened opened =
                sinks.open(next.listeners(), further.apply(next), next.node().name(), problems);
        if (!problems.isEmpty()) {
            sinks.abandon(opened);
            throw new ConfigChangeException(problems);
        }
        return prepared(opened);
    }

    /** A listener whose log cannot be opened runs without it, until a later change can open it. */
    @Override
    public Prepared<Map<String, AccessLog>> refresh(Config next) {
        List<ConfigProblem> problems = new ArrayList<>();
        LineSinks.Opened opened =
                sinks.open(next.listeners(), further.apply(next), next.node().name(), problems);
        problems.stream()
                .distinct()
                .filter(each -> !reported.contains(each))
                .forEach(each -> LOG.warn("a new listener has no access log: {}", each));
        reported = problems;
        return prepared(opened);
    }

    private Prepared<Map<String, AccessLog>> prepared(LineSinks.Opened opened) {
        prepared = opened;
        return new Prepared<>(opened.logs(), () -> sinks.adopt(opened), () -> sinks.abandon(opened));
    }

    /** A feature's log in the configuration that was prepared last. */
    LineSink prepared(AccessLogConfig log) {
        return prepared.sink(log);
    }

    Collection<LineSink> active() {
        return sinks.all();
    }

    void reopen() {
        sinks.reopen();
    }

    @Override
    public void close() {
        sinks.close();
    }
}
