package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.server.DnsServer;
import io.millrace.gtm.zone.Zones;
import org.jspecify.annotations.NullMarked;

/** The running traffic manager of a node. A reload replaces the configuration and the zones, and keeps the rest. */
@NullMarked
public record ActiveGtm(GtmConfig config, Zones zones, TrafficManager manager, DnsServer server) {}
