package io.millrace.proxy.cli.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The files of the demo's drill, which lie beside its configuration.
 *
 * @param plan the plan, which the demo writes
 * @param report where the printed command writes the HTML report
 */
@NullMarked
public record DemoDrill(Path plan, Path report) {

    /** Writes the plan. An existing one is kept, because the user may have edited it. */
    public static DemoDrill writeBeside(Path configuration) throws IOException {
        Path file = configuration.toAbsolutePath().normalize();
        String stem = String.valueOf(file.getFileName()).replaceFirst("\\.ya?ml$", "") + "-drill";
        DemoDrill drill = new DemoDrill(file.resolveSibling(stem + ".yaml"), file.resolveSibling(stem + ".html"));
        if (!Files.exists(drill.plan)) {
            Files.writeString(drill.plan, text());
        }
        return drill;
    }

    /** The drill and the failback that follows it take less than 30 s together. */
    private static String text() {
        return """
                # The drill of `millrace demo`. Edit it freely, or delete it to get this plan back.
                name: lose-zone-a
                fail: [ { zone: zone-a }%s ]
                depth: probe                 # health checks fail, so detection is timed too; `state` switches at once
                duration: 12s
                abort: { error-rate: 2%%, window: 5s }
                expect: { traffic-moved-within: 10s, traffic-returned-within: 15s, failed-requests: 0 }
                """.formatted(DemoRegions.SUPPORTED ? ", { address-pool: region-a }" : "");
    }
}
