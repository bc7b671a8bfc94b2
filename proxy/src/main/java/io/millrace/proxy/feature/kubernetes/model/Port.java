package io.millrace.proxy.feature.kubernetes.model;

import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** A port number of TCP or UDP. The two protocols share none. */
@NullMarked
public record Port(int number, boolean isUdp) implements Comparable<Port> {

    /** Of a Gateway's listener, or an entry in the ports of a Service. */
    public static Port of(JsonNode entry) {
        return new Port(
                entry.path("port").asInt(0), entry.path("protocol").asString("").equals("UDP"));
    }

    public Port withNumber(int other) {
        return new Port(other, isUdp);
    }

    /** As a Service writes it. */
    public String protocol() {
        return isUdp ? "UDP" : "TCP";
    }

    /** UDP goes first, because release 0.5.0 reads the last entry of a Service with a number as that of TCP. */
    @Override
    public int compareTo(Port other) {
        return number == other.number ? Boolean.compare(other.isUdp, isUdp) : Integer.compare(number, other.number);
    }

    /** For names and the record of ports. */
    @Override
    public String toString() {
        return number + (isUdp ? "-udp" : "");
    }
}
