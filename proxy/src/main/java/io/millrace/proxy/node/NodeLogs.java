package io.millrace.proxy.node;

import io.millrace.gtm.server.QueryLog;
import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.GtmConfig;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.LineSink;
import io.millrace.proxy.traffic.accesslog.LineSinks;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The access logs of a node, by listener name, and its DNS query log. */
@NullMarked
final class NodeLogs implements NodePart<Map<String, AccessLog>> {

    private final LineSinks sinks;
    private @Nullable QueryLog preparedQueryLog;

    NodeLogs(int workers) {
        sinks = new LineSinks(workers);
    }

    @Override
    public Prepared<Map<String, AccessLog>> prepare(Config next) throws NodeReloadException {
        List<ConfigProblem> problems = new ArrayList<>();
        GtmConfig gtm = next.gtm();
        AccessLogConfig queryLog = gtm == null ? null : gtm.server().queryLog();
        LineSinks.Opened opened =
                sinks.open(next.listeners(), queryLog, next.node().name(), problems);
        if (!problems.isEmpty()) {
            sinks.abandon(opened);
            throw new NodeReloadException(problems);
        }
        preparedQueryLog = opened.queryLogOrNull(queryLog);
        return new Prepared<>(opened.logs(), () -> sinks.adopt(opened), () -> sinks.abandon(opened));
    }

    /** The query log of the configuration that was prepared last. */
    @Nullable
    QueryLog preparedQueryLog() {
        return preparedQueryLog;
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
