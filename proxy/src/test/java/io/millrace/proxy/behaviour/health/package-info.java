/** Health checks, ejection, host names and failover in a running node. */
package io.millrace.proxy.behaviour.health;
