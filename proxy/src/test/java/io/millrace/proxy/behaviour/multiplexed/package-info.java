/** HTTP/2, HTTP/3 and gRPC through a running node. */
package io.millrace.proxy.behaviour.multiplexed;
