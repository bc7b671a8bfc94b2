/**
 * The {@code static} action: serves the files of a directory. The entry type is {@link
 * StaticSpec}. Requests are parsed on their event loop; every file system call runs on a
 * thread of {@link io.millrace.proxy.feature.policy.files.FileThreads}.
 */
package io.millrace.proxy.feature.policy.files;
