package io.millrace.proxy.node.metrics;

import static io.millrace.proxy.control.Registration.label;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.http.Http3Counters;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.l4.udp.UdpCounters;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.listener.TlsCounters;

/** What happens between clients and listeners, as meters. */
final class ListenerMeters {

    /** By the first digit. */
    private static final String[] STATUS = {"none", "1xx", "2xx", "3xx", "4xx", "5xx"};

    private ListenerMeters() {}

    static void add(Registration meters, Listener listener) {
        for (Outcome outcome : Outcome.values()) {
            meters.counter(
                    "millrace.listener.outcomes",
                    "Requests, connections and flows of the listener, by what the client got",
                    Tags.of("listener", listener.name(), "outcome", outcome.word()),
                    listener.outcomes(),
                    counts -> counts.count(outcome));
        }

        if (listener.protocol() == Protocol.UDP) {
            addFlows(meters, listener);
            return;
        }
        addConnections(meters, listener);
        if (listener.protocol().speaksHttp()) {
            addRequests(meters, listener);
            addHttp2(meters, listener);
            if (listener.protocol() == Protocol.HTTPS) {
                addHttp3(meters, listener);
            }
        } else {
            addConnectionFailures(meters, listener);
        }
    }

    private static void addConnectionFailures(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        listener.connectionFailures()
                .forEach((failure, count) -> meters.counter(
                        "millrace.tcp.connections.failed",
                        "Layer-4 connections that did not close cleanly, by responsible side",
                        tags.and("reason", failure.word(), "side", label(failure.side())),
                        count));
    }

    private static void addConnections(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        meters.gauge(
                "millrace.listener.connections.open",
                "Open client connections on the listener",
                tags,
                listener,
                Listener::clients);
        meters.counter(
                "millrace.listener.connections.accepted", "Client connections accepted", tags, listener.accepted());
        meters.counter(
                "millrace.listener.connections.refused",
                "Client connections rejected at a limit",
                tags,
                listener.refused());
        meters.gauge(
                "millrace.listener.paused",
                "1 while new clients wait at a connection limit",
                tags,
                listener,
                each -> each.paused() ? 1 : 0);
        meters.counter(
                "millrace.listener.pauses",
                "Times a worker stopped accepting at a connection limit",
                tags,
                listener.pauses());
        meters.counter(
                "millrace.listener.connections.failed",
                "Client connections that this node failed to set up",
                tags,
                listener.failed());
        listener.entranceFailures()
                .forEach((reason, count) -> meters.counter(
                        "millrace.listener.entrance.failures",
                        "Connections that ended during setup, such as in the PROXY header or TLS handshake",
                        tags.and("reason", label(reason)),
                        count));
        TlsCounters tls = listener.tlsCounters();
        meters.gauge("millrace.tls.handshakes.open", "TLS handshakes in progress", tags, tls, TlsCounters::inProgress);
        meters.counter("millrace.tls.handshakes", "TLS handshakes that succeeded", tags, tls.done());
    }

    private static void addRequests(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        HttpCounters http = listener.httpCounters();
        meters.counter("millrace.http.exchanges", "Requests started", tags, http.exchanges());
        meters.gauge("millrace.http.exchanges.active", "Active requests", tags, http, HttpCounters::active);
        meters.counter(
                "millrace.http.upgrades", "Connections upgraded to tunnels, such as WebSocket", tags, http.upgrades());
        meters.counter(
                "millrace.http.pipeline.pauses",
                "Times reading from a client paused because it did not read its responses",
                tags,
                http.pipelinePauses());
        meters.counter(
                "millrace.http.discard.overflows",
                "Uploads that got only 2 s after an early response because too many were being discarded",
                tags,
                http.discardOverflows());
        http.refusals()
                .forEach((reason, count) -> meters.counter(
                        "millrace.http.requests.refused",
                        "Requests rejected as malformed or too large",
                        tags.and("reason", label(reason)),
                        count));
        http.badAnswers()
                .forEach((reason, count) -> meters.counter(
                        "millrace.http.answers.refused",
                        "Backend responses rejected as malformed or too large",
                        tags.and("reason", label(reason)),
                        count));
        http.failures()
                .forEach((failure, count) -> meters.counter(
                        "millrace.http.exchanges.failed",
                        "Requests that did not get a complete backend response, by responsible side",
                        tags.and("reason", failure.word(), "side", label(failure.side())),
                        count));
    }

    private static void addHttp2(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        HttpCounters http = listener.httpCounters();
        meters.counter("millrace.http2.connections", "HTTP/2 client connections", tags, http.http2Connections());
        meters.counter(
                "millrace.http2.streams.malformed",
                "HTTP/2 streams reset because of a client's protocol error",
                tags,
                http.http2Malformed());
        http.http2Broken()
                .forEach((code, count) -> meters.counter(
                        "millrace.http2.connections.broken",
                        "HTTP/2 connections closed because of a client's protocol error",
                        tags.and("reason", label(code)),
                        count));
        http.floods()
                .forEach((kind, count) -> meters.counter(
                        "millrace.http2.floods",
                        "HTTP/2 connections closed by flood protection",
                        tags.and("kind", label(kind)),
                        count));
    }

    private static void addHttp3(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        Http3Counters http3 = listener.httpCounters().http3();
        meters.counter("millrace.http3.connections", "HTTP/3 client connections", tags, http3.connections());
        meters.counter(
                "millrace.http3.streams.malformed",
                "HTTP/3 streams reset because of a client's protocol error",
                tags,
                http3.malformed());
        meters.counter(
                "millrace.http3.connections.broken",
                "HTTP/3 connections closed because of a client's protocol error",
                tags,
                http3.broken());
        meters.counter("millrace.http3.floods", "HTTP/3 connections closed by flood protection", tags, http3.floods());
        meters.counter(
                "millrace.quic.retries",
                "Retry packets sent to make a client prove its address",
                tags,
                http3.retries());
        meters.counter(
                "millrace.quic.datagrams.dropped",
                "Datagrams that belong to no QUIC connection and cannot open one",
                tags,
                http3.dropped());
    }

    private static void addFlows(Registration meters, Listener listener) {
        Tags tags = Tags.of("listener", listener.name());
        UdpCounters udp = listener.udpCounters();
        meters.gauge("millrace.udp.flows.open", "Open UDP flows", tags, listener, Listener::clients);
        meters.counter("millrace.udp.flows.opened", "UDP flows opened", tags, udp.opened());
        meters.counter(
                "millrace.udp.flows.untold",
                "UDP flows that got no session with their first datagram, because too many started in a second",
                tags,
                udp.untold());
        udp.ended()
                .forEach((reason, count) -> meters.counter(
                        "millrace.udp.flows.ended", "UDP flows ended", tags.and("reason", label(reason)), count));
        Tags client = tags.and("from", "client");
        Tags endpoint = tags.and("from", "endpoint");
        String datagrams = "Datagrams forwarded";
        meters.counter("millrace.udp.datagrams", datagrams, client, udp.clientDatagrams());
        meters.counter("millrace.udp.datagrams", datagrams, endpoint, udp.endpointDatagrams());
        String bytes = "Bytes of forwarded datagrams";
        meters.counter("millrace.udp.bytes", bytes, client, udp.clientBytes());
        meters.counter("millrace.udp.bytes", bytes, endpoint, udp.endpointBytes());
        udp.drops()
                .forEach((reason, count) -> meters.counter(
                        "millrace.udp.datagrams.dropped",
                        "Datagrams dropped",
                        tags.and("reason", label(reason)),
                        count));
    }

    static Tags statusTag(int group) {
        return Tags.of("status", STATUS[group]);
    }
}
