/** Conformance suites and interoperability with other programs. */
package io.millrace.proxy.lab.conformance;
