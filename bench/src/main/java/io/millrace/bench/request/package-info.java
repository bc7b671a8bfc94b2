/** The production workload through a real node, with clients and backends in memory. */
package io.millrace.bench.request;
