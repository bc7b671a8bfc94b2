package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;

/** Who takes the fields of one block, in their order, as they are decompressed. Threading: the connection's worker. */
public interface FieldReceiver {

    /**
     * A pseudo-field or field. Ownership: valid during the call only. Errors: what is wrong with it is kept, and told when the block is
     * complete.
     */
    void field(DecodedHeader line);
}
