package io.millrace.proxy.node;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.client.Problems;
import io.millrace.proxy.control.report.ReloadResult;
import io.millrace.proxy.control.report.ReloadResult.Outcome;
import io.millrace.proxy.net.loop.WallClock;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way from a changed file to a running configuration; whatever is wrong with the new one, the old one keeps
 * running, and the certificates that it names are read again all the same.
 *
 * <p>Threading: any thread but a worker; reloads come one after the other. Each is counted in {@code millrace.reload} by its
 * result; those that change nothing are logged here, the others by the node.
 */
public final class Reloads {
    private static final Logger LOG = LoggerFactory.getLogger(Reloads.class);

    /** The step that makes a configuration the running one. */
    @FunctionalInterface
    public interface Swap {
        /** Errors: any exception means that the old configuration keeps running; its message says why. */
        void to(Config next) throws Exception;
    }

    private final Path file;
    private final Swap swap;
    private final Runnable certificates;
    private final Counter ok;
    private final Counter invalid;
    private final Counter failed;
    private volatile ConfigReader.Valid running;
    private volatile ReloadResult last;

    /**
     * @param running what was read from {@code file} and runs
     * @param certificates reads those in force again; a swap does so itself
     */
    public Reloads(Path file, ConfigReader.Valid running, Swap swap, Runnable certificates, MeterRegistry meters) {
        this.file = file;
        this.running = running;
        this.swap = swap;
        this.certificates = certificates;
        this.ok = counter("ok", meters);
        this.invalid = counter("invalid", meters);
        this.failed = counter("failed", meters);
    }

    private static Counter counter(String result, MeterRegistry meters) {
        return Counter.builder("millrace.reload")
                .description("Configuration reloads by result")
                .tag("result", result)
                .register(meters);
    }

    /** The last configuration that was swapped in. */
    public ConfigReader.Valid running() {
        return running;
    }

    /** What came of the last reload; null before the first. */
    public ReloadResult lastOrNull() {
        return last;
    }

    /** One reload, from file to result. */
    public synchronized ReloadResult reload() {
        ConfigReader.Result result = ConfigReader.readFile(file);
        last = result instanceof ConfigReader.Valid valid
                ? swapTo(valid)
                : refuse(Problems.of((ConfigReader.Invalid) result));
        if (last.outcome() != Outcome.OK) {
            certificates.run();
        }
        return last;
    }

    private ReloadResult refuse(List<ConfigProblem> problems) {
        invalid.increment();
        LOG.warn("reload refused, the old configuration keeps running; problems follow");
        problems.forEach(problem -> LOG.warn("{}", problem));
        return result(
                Outcome.INVALID, problems.stream().map(ConfigProblem::toString).toList());
    }

    private ReloadResult swapTo(ConfigReader.Valid next) {
        next.warnings().forEach(warning -> LOG.warn("{}", warning));
        try {
            swap.to(next.config());
            running = next;
            ok.increment();
            return result(Outcome.OK, List.of());
        } catch (ConfigChangeException refused) {
            return refused.problems().isEmpty() ? fail(refused) : refuse(refused.problems());
        } catch (RuntimeException | Error bug) {
            failed.increment();
            LOG.error("reload failed by a bug in Millrace, the old configuration keeps running", bug);
            return result(Outcome.FAILED, List.of("a bug in Millrace, which the log tells more of"));
        } catch (Exception refused) {
            return fail(refused);
        }
    }

    private ReloadResult fail(Exception refused) {
        failed.increment();
        LOG.warn("reload failed, the old configuration keeps running: {}", refused.getMessage());
        return result(Outcome.FAILED, List.of(String.valueOf(refused.getMessage())));
    }

    private static ReloadResult result(Outcome outcome, List<String> problems) {
        return new ReloadResult(WallClock.source().instant(), outcome, problems);
    }
}
