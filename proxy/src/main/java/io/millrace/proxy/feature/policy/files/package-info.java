/**
 * The {@code static} action: serves the files of directories. The entry type is {@link StaticSpec}. Each worker answers
 * from its {@link io.millrace.proxy.feature.policy.files.HotFiles}. Whatever may wait for a disk runs on a thread of
 * {@link io.millrace.proxy.feature.policy.files.FileThreads}.
 */
package io.millrace.proxy.feature.policy.files;
