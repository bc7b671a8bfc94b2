package io.millrace.proxy.control.report;

/** The word of a process that it lives. */
public record HealthReport(boolean alive) {}
