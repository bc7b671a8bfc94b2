/** Clients and backends for WebSockets and other tunnels. */
package io.millrace.proxy.testing.tunnel;
