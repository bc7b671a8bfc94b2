package io.millrace.proxy.feature.discovery;

import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The HTTP API of a registry. The files are read for each request. */
@NullMarked
public record RegistryServer(
        URI url, @Nullable Path tokenFile, @Nullable Path caFile) {}
