/** Long runs under mixed load, and the clients and backends that check it. */
package io.millrace.proxy.lab.soak;
