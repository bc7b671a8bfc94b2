/** Finds routes that can never match. Entry type: {@code RouteWarnings}. Pure. */
package io.millrace.proxy.config.route;
