/**
 * HTTP exchanges. {@link Exchange} is the entry: it runs the route's plan. Its {@link BackendCall} finds an {@link
 * UpstreamConnection}, retries where that is safe, and joins a {@link DownstreamStream} to an {@link UpstreamStream}.
 * The two subpackages implement these for each version. All of it runs on the worker of the client's connection.
 */
package io.millrace.proxy.traffic.http;
