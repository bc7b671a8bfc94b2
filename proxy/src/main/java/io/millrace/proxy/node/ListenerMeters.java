package io.millrace.proxy.node;

import static io.millrace.proxy.node.Registration.label;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.http.HttpCounters;
import io.millrace.proxy.l4.udp.UdpCounters;
import io.millrace.proxy.listener.Listener;
import io.millrace.proxy.listener.TlsCounters;
import io.millrace.proxy.tally.Phase;
import io.millrace.proxy.tally.Tally;

/** What happens between clients and listeners, as meters. */
final class ListenerMeters {

    /** By the first digit. */
    private static final String[] STATUS = {"none", "1xx", "2xx", "3xx", "4xx", "5xx"};

    private ListenerMeters() {}

    static void add(Registration meters, Listener listener) {
        if (listener.protocol() == Protocol.UDP) {
            addFlows(meters, listener);
            return;
        }
        addConnections(meters, listener);
        if (listener.protocol().speaksHttp()) {
            addRequests(meters, listener);
            addHttp2(meters, listener);
        } else {
            addConnectionFailures(meters, listener);
        }
    }

    private static void addConnectionFailures(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        listener.connectionFailures()
                .forEach((failure, count) -> meters.counter(
                        "millrace.tcp.connections.failed",
                        "Connections carrying bytes that not both peers have ended in order, by whose doing it was",
                        tags.and("reason", failure.word(), "side", label(failure.side())),
                        count));
    }

    private static void addConnections(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        meters.gauge(
                "millrace.listener.connections.open",
                "Connections of clients on a listener now",
                tags,
                listener,
                Listener::open);
        meters.counter(
                "millrace.listener.connections.accepted",
                "Connections of clients that were let in",
                tags,
                listener.accepted());
        meters.counter(
                "millrace.listener.connections.refused",
                "Connections turned away because a limit was reached",
                tags,
                listener.refused());
        meters.counter(
                "millrace.listener.connections.failed",
                "Connections that could not begin by a fault of this node",
                tags,
                listener.failed());
        listener.entranceFailures()
                .forEach((reason, count) -> meters.counter(
                        "millrace.listener.entrance.failures",
                        "Connections that ended before their protocol began",
                        tags.and("reason", label(reason)),
                        count));
        TlsCounters tls = listener.tlsCounters();
        meters.gauge("millrace.tls.handshakes.open", "TLS handshakes in progress", tags, tls, TlsCounters::inProgress);
        meters.counter("millrace.tls.handshakes", "TLS handshakes that succeeded", tags, tls.done());
    }

    private static void addRequests(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        HttpCounters http = listener.httpCounters();
        meters.counter("millrace.http.exchanges", "Requests that were begun with", tags, http.exchanges());
        meters.gauge("millrace.http.exchanges.active", "Requests under way", tags, http, HttpCounters::active);
        meters.counter("millrace.http.upgrades", "Connections that became tunnels", tags, http.upgrades());
        meters.counter(
                "millrace.http.pipeline.pauses",
                "Times a client was not read on because it did not take its answers",
                tags,
                http.pipelinePauses());
        http.refusals()
                .forEach((reason, count) -> meters.counter(
                        "millrace.http.requests.refused",
                        "Requests refused for their syntax or size",
                        tags.and("reason", label(reason)),
                        count));
        http.badAnswers()
                .forEach((reason, count) -> meters.counter(
                        "millrace.http.answers.refused",
                        "Answers of endpoints not passed on for their syntax or size",
                        tags.and("reason", label(reason)),
                        count));
        http.failures()
                .forEach((failure, count) -> meters.counter(
                        "millrace.http.exchanges.failed",
                        "Requests that did not get the whole answer of an endpoint, by whose doing it was",
                        tags.and("reason", failure.word(), "side", label(failure.side())),
                        count));
    }

    private static void addHttp2(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        HttpCounters http = listener.httpCounters();
        meters.counter("millrace.http2.connections", "Connections that spoke HTTP/2", tags, http.http2Connections());
        meters.counter(
                "millrace.http2.streams.malformed",
                "Streams of HTTP/2 that were reset because the client broke a rule on them",
                tags,
                http.http2Malformed());
        http.http2Broken()
                .forEach((code, count) -> meters.counter(
                        "millrace.http2.connections.broken",
                        "Connections of HTTP/2 that were ended because the client broke a rule",
                        tags.and("reason", label(code)),
                        count));
        http.floods()
                .forEach((kind, count) -> meters.counter(
                        "millrace.http2.floods",
                        "Connections of HTTP/2 that were ended because something came too often",
                        tags.and("kind", label(kind)),
                        count));
    }

    private static void addFlows(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        UdpCounters udp = listener.udpCounters();
        meters.gauge("millrace.udp.flows.open", "Flows of datagrams now", tags, listener, Listener::flows);
        meters.counter("millrace.udp.flows.opened", "Flows of datagrams that were begun", tags, udp.opened());
        meters.counter(
                "millrace.udp.flows.untold",
                "Flows that got no session with their first datagram, since too many began within a second",
                tags,
                udp.untold());
        udp.ended()
                .forEach((reason, count) -> meters.counter(
                        "millrace.udp.flows.ended",
                        "Flows of datagrams that have ended",
                        tags.and("reason", label(reason)),
                        count));
        Tags client = tags.and("from", "client");
        Tags endpoint = tags.and("from", "endpoint");
        String datagrams = "Datagrams that were passed on";
        meters.counter("millrace.udp.datagrams", datagrams, client, udp.clientDatagrams());
        meters.counter("millrace.udp.datagrams", datagrams, endpoint, udp.endpointDatagrams());
        String bytes = "Bytes of the datagrams that were passed on";
        meters.counter("millrace.udp.bytes", bytes, client, udp.clientBytes());
        meters.counter("millrace.udp.bytes", bytes, endpoint, udp.endpointBytes());
        udp.drops()
                .forEach((reason, count) -> meters.counter(
                        "millrace.udp.datagrams.dropped",
                        "Datagrams that were not passed on",
                        tags.and("reason", label(reason)),
                        count));
    }

    /** What has come of all that took a route. */
    static void addRoute(Registration meters, RouteTallies.Name name, Tally tally, boolean http) {
        Tags tags = Tags.of("listener", name.listener(), "route", name.route());
        meters.counter(
                "millrace.route.received.bytes",
                "Bytes from clients: of bodies of HTTP, else all",
                tags,
                tally,
                Tally::bytesIn);
        meters.counter(
                "millrace.route.sent.bytes",
                "Bytes to clients: of bodies of HTTP, else all",
                tags,
                tally,
                Tally::bytesOut);
        meters.counter(
                "millrace.route.retries",
                "Times that a request was sent, or an endpoint tried, once more",
                tags,
                tally,
                Tally::retries);
        if (http) {
            addAnswers(
                    meters,
                    "millrace.route.requests",
                    "Requests that have ended, by what the client was told",
                    tags,
                    tally);
            meters.histogram(
                    "millrace.route.answer.seconds",
                    "Time from the whole head of a request to the head of its answer",
                    tags,
                    tally,
                    Phase.ANSWER);
            meters.percentiles(
                    "millrace.route.answer.percentile.seconds",
                    "What so many percent of the times to the answer did not exceed in the last minute",
                    tags,
                    tally,
                    Phase.ANSWER);
            meters.histogram(
                    "millrace.route.request.seconds",
                    "Time from the whole head of a request to the end of its answer",
                    tags,
                    tally,
                    Phase.TOTAL);
            meters.percentiles(
                    "millrace.route.request.percentile.seconds",
                    "What so many percent of the times to the end of the answer did not exceed in the last minute",
                    tags,
                    tally,
                    Phase.TOTAL);
        } else {
            meters.histogram(
                    "millrace.route.connection.seconds",
                    "Time that connections which carry bytes lasted",
                    tags,
                    tally,
                    Phase.TOTAL);
            meters.percentiles(
                    "millrace.route.connection.percentile.seconds",
                    "What so many percent of the connections that ended in the last minute did not exceed",
                    tags,
                    tally,
                    Phase.TOTAL);
        }
    }

    static void addAnswers(Registration meters, String name, String meaning, Tags tags, Tally tally) {
        for (int digit = 0; digit < Tally.GROUPS; digit++) {
            int group = digit;
            meters.counter(name, meaning, tags.and("status", STATUS[digit]), tally, of -> of.answers(group));
        }
    }
}
