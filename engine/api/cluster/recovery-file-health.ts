// Builds the warning that the newest recovery file no longer matches the nodes' settings or keys.
// It appears with the other warnings about backups, in the health, the problems and the
// notifications.

import {
  type Fingerprints,
  listChangedSettings,
  type RecoveryStamp,
} from '#engine/kernel/recovery-stamp'

export function listRecoveryFileWarnings(
  nodes: readonly { readonly fingerprints?: Fingerprints }[],
  stamp: RecoveryStamp | undefined,
) {
  const saved = stamp?.fingerprints ?? {}
  const changed = new Set(nodes.flatMap((node) => listChangedSettings(saved, node.fingerprints)))
  if (changed.size === 0) return []
  const names = [...changed].join(' and ')
  const detail = `it differs from the nodes in ${names}; run "schedd recovery-file"`
  const remedy =
    'Once all nodes have the new settings, run "schedd recovery-file" as root on one of their ' +
    'machines, and replace your saved copy.'
  return [{ id: 'recovery-file', title: 'the recovery file is outdated', detail, remedy }]
}
