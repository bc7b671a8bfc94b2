/**
 * Measures drills, adds up the nodes of a cluster, judges the expectations, and renders and stores the reports.
 *
 * <p>Entry type: {@code DrillReports}. Threads: {@code millrace-drill-sampler} reads counters, and
 * {@code millrace-drill-report} does everything else. Both exist only while a drill is measured.
 */
package io.millrace.proxy.feature.drill.report;
