package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A set element that turns on a rule whose effects need a running process. It expires unless it is renewed. */
@NullMarked
record Permit(NftTable table, String set) {
    private static final long LIFE_MILLIS = 20_000;
    private static final long RENEW_BELOW_MILLIS = 15_000;

    /** Grants, renews or withdraws it. */
    void update(boolean granted) throws IOException {
        List<NftTable.Element> permit = List.of(new NftTable.Element(NftTable.bytes(Marks.SIGNATURE), LIFE_MILLIS));
        List<NftTable.Element> found = table.find(set, permit);
        if (!granted) {
            table.delete(set, found);
        } else if (found.isEmpty()) {
            table.add(set, permit);
        } else if (found.get(0).millis() < RENEW_BELOW_MILLIS) {
            table.replace(set, permit);
        }
    }
}
