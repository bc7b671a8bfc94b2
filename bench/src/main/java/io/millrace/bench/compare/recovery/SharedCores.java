package io.millrace.bench.compare.recovery;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;

/** Four cores that all requests share. Beyond eight requests they thrash: 48 requests halve their throughput. */
@NullMarked
final class SharedCores {
    private record Job(double doneAtProgress, Runnable respond) {}

    private final Queue<Job> jobs = new PriorityQueue<>(Comparator.comparingDouble(Job::doneAtProgress));

    /** The milliseconds of work that a request would have got if it had always been there. */
    private double progress;

    void add(long workMillis, Runnable respond) {
        jobs.add(new Job(progress + workMillis, respond));
    }

    void advance(long millis) {
        progress += millis * Math.min(1, 4.0 / jobs.size()) / (1 + Math.max(0, jobs.size() - 8) / 40.0);
        while (!jobs.isEmpty() && jobs.element().doneAtProgress() <= progress) {
            jobs.remove().respond().run();
        }
    }
}
