/**
 * Learns how many requests an endpoint can work on at once. The entry type is {@link
 * io.millrace.proxy.backend.overload.LearnedLimit}. It runs on the workers, and takes time as an argument.
 */
package io.millrace.proxy.backend.overload;
