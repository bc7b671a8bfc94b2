/** Service discovery against real registries. */
package io.millrace.proxy.lab.discovery;
