/** Changes among thousands of HTTPRoutes on a real API server. The entry is {@code KubernetesStudy}, on the main thread. */
package io.millrace.bench.compare.kubernetes;
