package com.example;

import io.millrace.plugin.*;
import java.nio.file.*;
import org.jspecify.annotations.NullMarked;

/** Reads a service's addresses from a file, one on each line. */
@NullMarked
public final class InventorySource implements EndpointSourceFactory {
    @Override
    public String name() {
        return "inventory";
    }

    @Override
    public EndpointSource create(PluginContext context) {
        Path file = Path.of(context.string("directory", "inventory"), context.string("service") + ".txt");
        return () -> Files.readAllLines(file).stream()
                .filter(line -> !line.isBlank())
                .map(line -> Endpoint.of(line.strip()))
                .toList();
    }
}
