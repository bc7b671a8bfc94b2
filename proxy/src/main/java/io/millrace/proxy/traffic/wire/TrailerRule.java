package io.millrace.proxy.traffic.wire;

/**
 * Which fields behind a body are passed on. None that frames the message or concerns one connection only is, in either direction.
 *
 * <p>Spec: RFC 9110 section 6.5.1.
 */
public enum TrailerRule {
    /** Backends believe what the proxy says of a client: what sounds like it is left out, in any spelling. */
    OF_REQUEST {
        @Override
        boolean passes(byte[] name, int from, int to) {
            FieldName known = FieldName.of(name, from, to);
            return known == FieldName.OTHER
                    ? !FieldName.alias(name, from, to) && !HeaderFamilies.resemblesProxyReport(name, from, to)
                    : !known.hopByHop() && !known.pinned();
        }
    },

    /** All others are the backend's own, such as the trailing metadata of gRPC, which may tell of a trace or a request's id. */
    OF_ANSWER {
        @Override
        boolean passes(byte[] name, int from, int to) {
            FieldName known = FieldName.of(name, from, to);
            return !known.hopByHop() && known != FieldName.CONTENT_LENGTH;
        }
    };

    abstract boolean passes(byte[] name, int from, int to);
}
