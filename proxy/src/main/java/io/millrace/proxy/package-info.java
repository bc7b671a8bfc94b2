/** The API for embedding a node: {@link io.millrace.proxy.Millrace}. The packages below this one are internal. */
package io.millrace.proxy;
