/** TLS with clients and backends of a running node. */
package io.millrace.proxy.behaviour.tls;
