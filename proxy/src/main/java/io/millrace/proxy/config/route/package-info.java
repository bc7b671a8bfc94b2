/** Finds routes that are shadowed or that bypass a guard. Entry type: {@code RouteWarnings}. Pure. */
package io.millrace.proxy.config.route;
