/** The machine of a comparison: {@code Commands} runs programs, and {@code Proc} observes them. Threading: any. */
package io.millrace.bench.compare.host;
