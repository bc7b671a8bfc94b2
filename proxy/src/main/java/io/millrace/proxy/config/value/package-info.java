/** Immutable values that several sections use, such as {@code Cidr} and {@code FileRef}, and their parsers. */
package io.millrace.proxy.config.value;
