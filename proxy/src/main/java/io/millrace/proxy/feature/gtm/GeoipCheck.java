package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.source.GeoData;
import io.millrace.gtm.source.MmdbFile;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.keys.Loading;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Reads the GeoIP files of a configuration for {@code millrace check}. */
@NullMarked
final class GeoipCheck {
    private GeoipCheck() {}

    /** Reports the files that cannot be used, and warns of sources that none of them can match. */
    static void check(GtmConfig gtm, Loading files) {
        Set<GeoField> known = new HashSet<>();
        for (FileRef file : gtm.geoFiles()) {
            try {
                GeoData data = MmdbFile.read(file.path());
                Arrays.stream(GeoField.values()).filter(data::has).forEach(known::add);
            } catch (IOException e) {
                files.refuse(file, file + ": " + e.getMessage());
            }
        }
        for (GtmService service : gtm.traffic().services()) {
            for (AccessPolicy policy : service.policies()) {
                for (QuerySource source : policy.sources()) {
                    if (source instanceof Geo geo && known.add(geo.field())) {
                        files.warn("%s in service %s matches nobody: no file in gtm.geoip has %s data"
                                .formatted(geo, service.name(), geo.field()));
                    }
                }
            }
        }
    }
}
