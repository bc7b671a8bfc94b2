package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CpuTime;
import io.millrace.bench.compare.host.Proc;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * How many seconds of full load a new process needs to reach full speed. It runs a production study in slices of one second,
 * for twice the warm-up time.
 */
@NullMarked
record WarmUpStudy(String name, String title, ProductionStudy workload) implements Study.OnFresh {
    private static final double FULL_SPEED = 0.9;

    @Override
    public Door door() {
        return workload.door();
    }

    @Override
    public List<Figure> figures() {
        return List.of(Figure.WARM_UP_SECONDS, Figure.FIRST_SECOND_SHARE, Figure.PER_CPU_SECOND, Figure.RESIDENT_MIB);
    }

    @Override
    public boolean suits(Contender contender) {
        return contender.side() == Contender.Side.OURS;
    }

    @Override
    public Measured measure(Lab lab, Contender contender) {
        try (Server server = lab.start(contender, Door.Group.PRODUCTION)) {
            double[] speeds = new double[2 * lab.settings().warmupSeconds()];
            for (int second = 0; second < speeds.length; second++) {
                CpuTime before = Proc.cpuTime(server.pid());
                long completed = workload.load(lab, server, 1).completed();
                speeds[second] =
                        completed / Proc.cpuTime(server.pid()).minus(before).seconds();
            }
            lab.discardLogs(contender);
            return Measured.of(Map.of(
                    Figure.WARM_UP_SECONDS,
                    (double) slowSeconds(speeds),
                    Figure.FIRST_SECOND_SHARE,
                    speeds[0] / finalSpeed(speeds),
                    Figure.PER_CPU_SECOND,
                    finalSpeed(speeds),
                    Figure.RESIDENT_MIB,
                    Proc.residentBytes(server.pid()) / 1048576.0));
        }
    }

    /** The seconds before the first one that reaches 90 % of the final speed. */
    static int slowSeconds(double[] speeds) {
        double wanted = FULL_SPEED * finalSpeed(speeds);
        return (int) Arrays.stream(speeds).takeWhile(speed -> speed < wanted).count();
    }

    /** The median of the last third. */
    private static double finalSpeed(double[] speeds) {
        return Summary.median(Arrays.copyOfRange(speeds, speeds.length * 2 / 3, speeds.length));
    }
}
