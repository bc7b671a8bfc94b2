/** The immutable settings of a route: its match, action and policies. Entry type: {@code PolicyKey}. */
package io.millrace.proxy.config.policy;
