package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Translation;
import org.jspecify.annotations.NullMarked;

/** What the parts of the translation of one {@code http} or {@code stream} block share. */
@NullMarked
record NginxContext(
        Translation out,
        NginxValues values,
        NginxVariables variables,
        Upstreams upstreams,
        WorkLimit limit,
        WithoutEffect accounts) {}
