/** Joins a file and those that it includes. {@link ConfigDocument} is the entry. It blocks, so no worker runs it. */
package io.millrace.proxy.config.include;
