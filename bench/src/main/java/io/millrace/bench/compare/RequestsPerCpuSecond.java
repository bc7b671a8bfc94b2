package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CpuTime;
import io.millrace.bench.compare.host.Proc;
import java.util.List;

/** How many requests a proxy does with a second of its processor's time, under some load. */
interface RequestsPerCpuSecond extends Study.OnRunning {

    /** Loads the proxy for so long. */
    Load load(Lab lab, Server server, int seconds);

    @Override
    default List<Figure> figures() {
        return List.of(
                Figure.PER_CPU_SECOND,
                Figure.USER_MICROS,
                Figure.SYSTEM_MICROS,
                Figure.MACHINE_MICROS,
                Figure.PER_SECOND,
                Figure.CORE_PERCENT,
                Figure.LOAD_CORE_PERCENT,
                Figure.RESIDENT_MIB,
                Figure.ERRORS);
    }

    @Override
    default void warmUp(Lab lab, Contender contender, Server server) {
        load(lab, server, lab.settings().warmupSecondsOf(contender));
    }

    @Override
    default Measured measure(Lab lab, Server server) {
        CpuTime before = Proc.cpuTime(server.pid());
        double machineBefore = Proc.machineSeconds();
        double loadBefore = Proc.meanBusySeconds(lab.cores().load());
        long startNanos = System.nanoTime();
        Load load = load(lab, server, lab.settings().seconds());
        double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
        double loadSeconds = Proc.meanBusySeconds(lab.cores().load()) - loadBefore;
        double machine = Proc.machineSeconds() - machineBefore;
        CpuTime used = Proc.cpuTime(server.pid()).minus(before);
        // A generator's own start and warm-up are outside the counted seconds.
        double countedShare = (double) load.completed() / Math.max(1, load.answeredInAll());
        return Measured.of(load, used, machine, Proc.residentBytes(server.pid()))
                .with(Figure.CORE_PERCENT, 100 * used.seconds() * countedShare / load.seconds())
                .with(Figure.LOAD_CORE_PERCENT, 100 * loadSeconds / elapsedSeconds);
    }
}
