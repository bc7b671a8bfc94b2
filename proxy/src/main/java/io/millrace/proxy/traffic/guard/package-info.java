/**
 * What the guards of a configured route cover, and which other routes are exempt from them. Entry type:
 * {@link ConfiguredScope}. Any thread.
 */
package io.millrace.proxy.traffic.guard;
