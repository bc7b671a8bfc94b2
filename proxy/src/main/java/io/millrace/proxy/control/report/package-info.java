/**
 * What a node tells of itself: records that become JSON, and how they are made from what runs.
 *
 * <p>Entry type: {@link io.millrace.proxy.control.report.StatusReport}. Does not live here: who may see it, and how it is asked for.
 * Threading: any thread but a worker. What the components mean is said once, in the descriptions that the API's document has too.
 */
package io.millrace.proxy.control.report;
