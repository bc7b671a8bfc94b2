package io.millrace.proxy.lab.overload;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** The requests that were sent in a period. The methods wait for their results. */
record Period(int seconds, List<CompletableFuture<Result>> requests) {

    /** What one client got. The response is empty if none came in time. */
    record Result(String target, String response, long millis) {
        boolean served() {
            return response.startsWith("HTTP/1.1 200 ");
        }

        boolean servedBy(Gunicorn server) {
            return response.toLowerCase(Locale.ROOT).contains("x-port: " + server.port());
        }

        boolean shed() {
            return response.startsWith("HTTP/1.1 503 ");
        }
    }

    List<Result> results() {
        return requests.stream().map(CompletableFuture::join).toList();
    }

    Period only(Predicate<Result> wanted) {
        return new Period(
                seconds,
                requests.stream().filter(request -> wanted.test(request.join())).toList());
    }

    int count() {
        return requests.size();
    }

    double percent(Predicate<Result> wanted) {
        return 100.0 * only(wanted).count() / Math.max(1, count());
    }

    /** The responses in time, in percent of what backends of this capacity could serve of the requests. */
    double goodput(int capacityPerSecond) {
        return 100.0 * only(Result::served).count() / Math.min(count(), capacityPerSecond * seconds);
    }

    long medianMillis() {
        return results().stream()
                .mapToLong(Result::millis)
                .sorted()
                .skip(count() / 2)
                .findFirst()
                .orElse(0);
    }

    @Override
    public String toString() {
        Period served = only(Result::served);
        Period shed = only(Result::shed);
        return "%d requests in %d s: %d served (median %d ms), %d shed (median %d ms), %d lost; seed %d"
                .formatted(
                        count(),
                        seconds,
                        served.count(),
                        served.medianMillis(),
                        shed.count(),
                        shed.medianMillis(),
                        count() - served.count() - shed.count(),
                        Clients.SEED);
    }
}
