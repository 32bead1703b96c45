// Adjusts the metadata group's resources for a restored cluster, and finds the encryption keys that
// its secrets need.

import { readClusterPause, putClusterPause, refusesWrites } from '#engine/catalog/cluster-pause'
import { buildRuleStateChanges, decodeRuleState } from '#engine/catalog/notification-records'
import {
  buildRemovals,
  type ResourceChange,
  ResourceTable,
  type StoredResources,
} from '#engine/catalog/resource-table'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { findMissingKeyIds } from '#engine/catalog/secrets/secret-records'
import type { NodeConfig } from '#engine/kernel/config'
import { toTimestamp } from '#engine/kernel/wire-time'
import { apiCodec } from '#proto'
import type { StateStore } from '#storage'
import { readTextFile } from '#engine/kernel/text-file'
import { openMetadataMachine } from './offline-raft-group.ts'
import { adjustOperationsForRestore } from './restored-operations.ts'
import { RestoreError, type RestorePoint } from './restore-point.ts'

export function adjustResourcesForRestore(
  stored: StoredResources,
  { manifest, completeMs: atMs }: RestorePoint,
  { isPaused }: { readonly isPaused: boolean },
): StoredResources {
  const table = new ResourceTable(adjustOperationsForRestore(stored, atMs))
  const change = (changes: readonly ResourceChange[]): void =>
    void table.apply({ changes, requestHash: 0, atMs })
  // Drop the old cluster's version. The new cluster has the features of the build that restores it
  // (version-in-force.ts).
  change(buildRemovals(table.list('clusterVersion')))
  for (const record of table.list('ruleState')) {
    const state = decodeRuleState(record)
    const alerts = state.alerts.map((alert) => ({ raisedBy: manifest.clusterName, ...alert }))
    change(buildRuleStateChanges(table, record.key, { ...state, alerts }))
  }
  // The new cluster inherits a pause, but not a refusal of writes.
  if (isPaused || refusesWrites(table)) {
    const codec = apiCodec('PauseInfo')
    const reason = `restored from backup ${manifest.backupId}`
    const pause = codec.decode(codec.encode({ reason, pauseTime: toTimestamp(atMs) }))
    change([
      putClusterPause(readClusterPause(table), { pause, resumedMs: 0, isAfterRestore: true }),
    ])
  }
  return table.toStored()
}

/**
 * Returns the ids of the keys that the stored secrets are encrypted with, but that the
 * configuration lacks.
 */
export async function findMissingSecretKeys(
  secrets: NodeConfig['secrets'],
  store: StateStore,
): Promise<string[]> {
  // This keyring encrypts nothing, so it needs no random numbers.
  const keyring = new Keyring(secrets, readTextFile, () => 0)
  return findMissingKeyIds(keyring, (await openMetadataMachine(store)).resources)
}

export function missingKeysError(ids: readonly string[]): RestoreError {
  return new RestoreError(
    `its secrets are encrypted under the key ${ids.join(' and ')}, which the configuration ` +
      'lacks: name the file in secrets.keyFile or secrets.oldKeyFiles. If it is lost for good, ' +
      'restore with --without-secrets and create secrets, credentials and channels again',
  )
}
