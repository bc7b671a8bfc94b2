/**
 * The problems that only show over time: unserved clients and failing logs.
 *
 * <p>Entry: {@link io.millrace.proxy.node.problems.ProblemWatch}. Threading: {@code millrace-problems}.
 */
package io.millrace.proxy.node.problems;
