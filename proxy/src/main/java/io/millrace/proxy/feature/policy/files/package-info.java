/**
 * The {@code static} and {@code fastcgi} actions and the {@code internal-redirect} policy, which serve the files of
 * directories. The entry types are {@link StaticSpec}, {@link FastCgiSpec} and {@link InternalRedirectSpec}. Each worker answers
 * from its {@link io.millrace.proxy.feature.policy.files.HotFiles}. Whatever may wait for a disk runs on a thread of
 * {@link io.millrace.proxy.feature.policy.files.FileThreads}.
 * {@link io.millrace.proxy.feature.policy.files.PrivateFiles} keeps the node's own files out of every root.
 */
package io.millrace.proxy.feature.policy.files;
