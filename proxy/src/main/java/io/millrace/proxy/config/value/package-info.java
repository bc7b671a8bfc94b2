/**
 * Immutable values that several sections use, such as {@code Cidr} and {@code FileRef}, and their parsers. Also the
 * shared encodings {@code JsonMappers} and {@code Sha256}.
 */
package io.millrace.proxy.config.value;
