package io.millrace.proxy.backend.upstream;

import java.util.concurrent.atomic.LongAdder;

/**
 * What happens on the connections to one endpoint that speak HTTP/2, of all workers. Threading: any thread.
 *
 * @param connections open now
 * @param streams exchanges that have one of their streams now
 * @param waiting exchanges that wait for room on them now
 * @param goAways connections that the endpoint has asked to end
 * @param broken connections that were ended because the endpoint broke a rule, or sent too much that costs more here than there
 * @param refused requests that the endpoint did not begin with, as it said on their stream or with the end of the connection
 * @param http1Required requests that the endpoint wanted over HTTP/1.1
 */
public record SharedCounters(
        LongAdder connections,
        LongAdder streams,
        LongAdder waiting,
        LongAdder goAways,
        LongAdder broken,
        LongAdder refused,
        LongAdder http1Required) {

    SharedCounters() {
        this(
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder());
    }
}
