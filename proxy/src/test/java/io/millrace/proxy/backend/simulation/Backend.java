package io.millrace.proxy.backend.simulation;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import java.util.ArrayDeque;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/** The model of one server. */
final class Backend {
    /** What happens to more requests than there are workers. */
    enum Model {
        QUEUE,
        SHARED_CORES,
        /** As shared cores, but the total speed falls. */
        THRASHING,
        REJECTS_503,
        REJECTS_429
    }

    /** What happens to a {@link #faultShare} of the requests. */
    enum Fault {
        NONE,
        /** All connections are refused. */
        DEAD,
        /** The work takes {@link #severity} times as long. */
        SLOW,
        /** The same wait, without a worker. */
        DELAYED,
        HANGS,
        STALLS,
        STATUS_500,
        STATUS_502,
        STATUS_503
    }

    interface Response {
        void onHead(int status);

        void onEnd();
    }

    private static final double ROUND_TRIP = 0.0002;

    private static final class Job {
        double work;
        Runnable done;
        boolean running;
    }

    final int place;
    final boolean backup;
    Model model = Model.QUEUE;
    int workers;
    /** Multiplies the work of each request when it starts. */
    double factor = 1;

    boolean finishesAbandoned = true;
    boolean checksQueue;
    ProbeResult checkResult = ProbeResult.passed(Layer.L7);
    Fault fault = Fault.NONE;
    /** What {@link Fault#STATUS_500} sends. */
    int errorStatus = 500;

    double errorSeconds;
    double faultShare = 1;
    double severity = 1;
    long writes;

    private final Timeline time;
    private final SplittableRandom random;
    private final ArrayDeque<Job> queue = new ArrayDeque<>();
    /** A running job is done when {@link #progress} reaches its work. Cancelled ones stay until then. */
    private final PriorityQueue<Job> running = new PriorityQueue<>((a, b) -> Double.compare(a.work, b.work));

    private int busy;
    private double progress;
    private double progressAt;
    private double speed;
    private double wakeAt = Double.MAX_VALUE;
    private boolean paused;

    Backend(Timeline time, int place, boolean backup, int workers, SplittableRandom random) {
        this.time = time;
        this.place = place;
        this.backup = backup;
        this.workers = workers;
        this.random = random;
    }

    void pause(double seconds) {
        paused = true;
        advance();
        time.after(seconds, () -> {
            paused = false;
            advance();
        });
    }

    void check(Runnable respond) {
        if (checksQueue && !rejects()) {
            work(0.0001, respond);
        } else {
            time.after(0.001, respond);
        }
    }

    /** Returns what to run if the connection closes early. The response may still follow. */
    Runnable accept(Call call, Response response) {
        Clients clients = call.clients;
        writes += clients.writes ? 1 : 0;
        Fault met = fault != Fault.NONE && clients.meetsFaults && random.nextDouble() < faultShare ? fault : Fault.NONE;
        int error = errorFor(call, met);
        Runnable respond = () -> time.after(ROUND_TRIP + (error > 0 ? errorSeconds : 0), () -> {
            response.onHead(error > 0 ? error : clients.status);
            if (error == 0 && clients.streamSeconds > 0) {
                time.after(clients.streamSeconds, response::onEnd);
            } else if (error > 0 || met != Fault.STALLS) {
                response.onEnd();
            }
        });
        if (error > 0) {
            respond.run();
        } else if (met != Fault.HANGS && !clients.needsWorker) {
            time.after(call.cost, respond);
        } else if (met != Fault.HANGS) {
            double delay = call.cost * (severity - 1);
            return work(
                    met == Fault.SLOW && faultShare < 1 ? call.cost + delay : call.cost,
                    met == Fault.DELAYED ? () -> time.after(delay, respond) : respond);
        }
        return () -> {};
    }

    private int errorFor(Call call, Fault met) {
        return switch (met) {
            case STATUS_500 -> errorStatus;
            case STATUS_502 -> 502;
            case STATUS_503 -> 503;
            default -> {
                if (rejects() && call.clients.needsWorker && busy >= workers) {
                    yield model == Model.REJECTS_503 ? 503 : 429;
                }
                yield call.clients.localSessions && call.home >= 0 && call.home != place ? 400 : 0;
            }
        };
    }

    private boolean rejects() {
        return model == Model.REJECTS_503 || model == Model.REJECTS_429;
    }

    Runnable work(double seconds, Runnable done) {
        Job job = new Job();
        job.work = seconds;
        job.done = done;
        queue.add(job);
        advance();
        return () -> {
            if (!finishesAbandoned) {
                stop(job);
                advance();
            }
        };
    }

    private void stop(Job job) {
        busy -= job.running ? 1 : 0;
        job.running = false;
        job.done = null;
    }

    /** Brings the jobs up to date, also after a change of the backend's speed. */
    void advance() {
        progress += speed * (time.now() - progressAt);
        progressAt = time.now();
        while (!running.isEmpty() && running.peek().work <= progress + 1e-8) {
            Job job = running.poll();
            Runnable done = job.done;
            stop(job);
            if (done != null) {
                done.run();
            }
        }
        while (!queue.isEmpty() && (model != Model.QUEUE || busy < workers)) {
            Job job = queue.poll();
            if (job.done != null) {
                job.work = progress + job.work * factor;
                job.running = true;
                busy++;
                running.add(job);
            }
        }
        speed = paused || busy == 0 ? 0 : Math.min(1, (double) workers / busy);
        speed /= model == Model.THRASHING ? 1 + Math.max(0, busy - 2 * workers) / (10.0 * workers) : 1;
        speed /= fault == Fault.SLOW && faultShare == 1 ? severity : 1;
        if (speed > 0) {
            wakeIn(Math.min(3600, (running.peek().work - progress) / speed));
        }
    }

    private void wakeIn(double seconds) {
        double at = time.now() + seconds;
        if (at < wakeAt - 1e-7) {
            wakeAt = at;
            time.after(seconds, () -> {
                if (wakeAt == at) {
                    wakeAt = Double.MAX_VALUE;
                    advance();
                }
            });
        }
    }
}
