package io.millrace.proxy.config;

import org.jspecify.annotations.NullMarked;

/** A rate that listeners share, in each direction. */
@NullMarked
public record BandwidthGroupConfig(String name, long bitsPerSecond) {}
