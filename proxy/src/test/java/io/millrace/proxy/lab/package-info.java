/**
 * The long proofs: a soak under mixed load, and real servers and clients of other makers on either side of Millrace.
 *
 * <p>Each test carries the tag of its tier: {@code lab}, {@code soak}, {@code upgrade}, {@code conformance},
 * {@code packages} or {@code benchmarks}. Only {@code packages} may use the tarball and the Debian package, and only
 * {@code conformance} the suites. What does not live here: proofs of single behaviours, which belong to the quick gate.
 *
 * <p>Threading: each soak client and each connection of a soak endpoint has a thread of its own; programs run as child
 * processes that end with the object that stands for them.
 */
package io.millrace.proxy.lab;
