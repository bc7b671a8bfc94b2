package io.millrace.bench.request;

import org.jspecify.annotations.NullMarked;

/** The studies of {@code bench/compare --studies production} that run over TCP. */
@NullMarked
public enum Workload {
    HTTP1(false, false, false),
    TLS(true, false, false),
    H2(true, true, false),
    VARIED_HTTP1(false, false, true),
    VARIED_TLS(true, false, true),
    VARIED_H2(true, true, true);

    final boolean tls;
    final boolean http2;
    final boolean varied;

    Workload(boolean tls, boolean http2, boolean varied) {
        this.tls = tls;
        this.http2 = http2;
        this.varied = varied;
    }

    int connections() {
        return http2 ? 32 : 64;
    }

    int streams() {
        return http2 ? 4 : 1;
    }
}
