/** TCP relays, WebSockets and other tunnels through a running node. */
package io.millrace.proxy.behaviour.tunnel;
