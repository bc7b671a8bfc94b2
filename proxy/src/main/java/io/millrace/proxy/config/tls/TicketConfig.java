package io.millrace.proxy.config.tls;

import java.time.Duration;

/**
 * Session tickets, by which clients come back without a whole handshake.
 *
 * @param rotation how long one key makes tickets; it opens them for as long again
 */
public record TicketConfig(Duration rotation) {}
