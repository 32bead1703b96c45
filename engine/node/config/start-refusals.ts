// Lists the settings that are well formed, but with which no node may run. They are not part of the
// schema, because commands that only read or restore backups load the same file.
//
// A start, a reload and `--check-config` all use this list. The Debian package relies on that: it
// restarts a node only if the check has passed.

import type { NodeConfig } from '#engine/kernel/config'
import { assertNotOpenByAccident } from '#engine/kernel/exposures'
import { assertOneKindOfKey } from '../backup/backup-warnings.ts'

/** Each of these throws a ConfigError. */
export const startChecks: readonly ((config: NodeConfig) => void)[] = [
  assertNotOpenByAccident,
  ({ backup }) => assertOneKindOfKey(backup),
]

export function assertMayStart(config: NodeConfig): void {
  for (const check of startChecks) check(config)
}
