/**
 * {@code millrace upgrade}: the command's client, the running node's side, and the side of its successor. The entry types are
 * {@link io.millrace.proxy.cli.upgrade.UpgradeClient} and {@link io.millrace.proxy.cli.upgrade.Upgrades}. The steps run on the main
 * thread of each process.
 */
package io.millrace.proxy.cli.upgrade;
