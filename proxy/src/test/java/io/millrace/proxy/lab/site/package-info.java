/**
 * The site test: two nodes with every feature on, under overlapping events. {@code SiteRun} runs a schedule of events
 * against a {@code Site}, and {@code Judge} checks the {@code History} of what users got.
 * {@code StandbyRun} does the same for pools with one writer, with a {@code StandbySite} and a {@code StandbyJudge}.
 */
package io.millrace.proxy.lab.site;
