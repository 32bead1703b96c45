// Builds the cluster's findings about backups. They appear when a restore would lose more
// data than the backup settings lead an operator to expect.

import type { BackupSchedule } from '#engine/catalog/backup-schedule'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { createFinding, type Finding } from '#proto/findings'
import { listRecoveryFileWarnings } from './recovery-file-health.ts'

/**
 * How far the continuous backup may fall behind. The alert ScheddArchiveBehind uses the same
 * threshold.
 */
const archiveAgeMsMax = 60_000
/**
 * A broken chain is usually replaced within seconds. It is still reported for this long, because
 * whatever broke it may have damaged the older backups too.
 */
const breakShownMs = 3_600_000

interface BackupWarning {
  /** Identifies the warning while its numbers and reasons change. */
  readonly id: string
  readonly title: string
  /** The reason, or what the operator should do. */
  readonly detail: string
  /** True if the newest changes cannot be restored at present. */
  readonly isSevere?: boolean
  /** True if this describes a choice of the operator, which is no listed problem. */
  readonly isNote?: boolean
  /** What the list of problems advises, if fixing the location or the settings would not help. */
  readonly remedy?: string
}

/** Running without backups is a choice, so this is part of the health but is not a problem. */
const noBackupsWarning: BackupWarning = {
  id: 'none',
  title: 'no backups are scheduled',
  detail: 'set backup.location and backup.every, or nothing survives the loss of all disks',
  isNote: true,
}

/** The subject of the note that the backups would be lost together with the data. */
export const sameDiskSubject = 'same-disk'

/** Returns whether a finding's subject says that one node cannot write to the location. */
export const isLocationSubject = (subject: string): boolean => subject.startsWith('location-')

type Schedule = Pick<
  BackupSchedule,
  | 'consecutiveFailures'
  | 'succeededId'
  | 'succeededMs'
  | 'lastError'
  | 'lastBreak'
  | 'recoveryStamp'
>
type NodeBackup = NonNullable<NodeReport['backup']> & { readonly id: number }

export function listBackupFindings(...facts: Parameters<typeof listBackupWarnings>): Finding[] {
  return listBackupWarnings(...facts).map((warning) => {
    const { id, title, detail, isSevere } = warning
    const { remedy = 'Fix the backup location or the settings, and reload the nodes.' } = warning
    const words = { title, detail: `Backups: ${detail}.`, remedy, command: 'backup list' }
    return createFinding('BACKUPS', `${title}: ${detail}`, {
      subject: id,
      severity: isSevere === true ? 'ERROR' : 'WARNING',
      brief: title,
      problem: { id: `backups/${id}`, ...words },
      ...(warning.isNote === true && { severity: 'INFO', warnings: [] }),
    })
  })
}

export function listBackupWarnings(
  reports: ReadonlyMap<number, Pick<NodeReport, 'backup'>>,
  schedule: Schedule | undefined,
  nowMs: number,
): BackupWarning[] {
  const nodes = [...reports].flatMap(([id, { backup }]) => (backup ? [{ ...backup, id }] : []))
  if (nodes.length === 0) return []
  // The schedule's record remains after scheduled backups are turned off, so check the nodes'
  // settings first.
  if (!nodes.some(({ isScheduled }) => isScheduled)) return [noBackupsWarning]
  const warnings = listChainWarnings(schedule, nowMs)
  const obstacle = nodes.find(({ proof }) => proof?.obstacle !== undefined)?.proof?.obstacle
  if (obstacle !== undefined) {
    const title = 'the backups can not be checked'
    warnings.push({ id: 'unchecked', title, detail: obstacle, isSevere: true })
  }
  // Use the newest time that any node reports. A node that has just started or is partitioned
  // reports an outdated one.
  const archived = nodes.flatMap(({ archivedMs }) => archivedMs ?? [])
  const succeededMs = schedule?.succeededMs ?? 0
  const ageMs = nowMs - Math.max(succeededMs, ...archived)
  if (archived.length > 0 && succeededMs > 0 && ageMs > archiveAgeMsMax) {
    const title = `the continuous backup is ${Math.floor(ageMs / 60_000)} min behind`
    warnings.push({ id: 'behind', title, detail: 'the logs of the nodes say why' })
  }
  warnings.push(...listRecoveryFileWarnings(nodes, schedule?.recoveryStamp))
  return [...warnings, ...listSettingWarnings(nodes), ...listDirectoryWarnings(nodes, obstacle)]
}

/** `obstacle` is the leader's reason for not checking the backups, which is reported already. */
function listDirectoryWarnings(
  nodes: readonly NodeBackup[],
  obstacle: string | undefined,
): BackupWarning[] {
  const warnings = nodes.flatMap(({ id, directory }): BackupWarning[] => {
    const detail = directory?.fault
    if (detail === undefined || detail === obstacle) return []
    const title = `node ${id} can not write to the backup location`
    return [{ id: `location-${id}`, title, detail, remedy: 'Check the mount on that machine.' }]
  })
  const ids = nodes.flatMap(({ id, directory }) => (directory?.isBesideData === true ? id : []))
  if (ids.length === 0) return warnings
  const title = `the backups are on the same file system as the data of node ${ids.join(', ')}`
  const detail = 'they are lost with that disk, so mount a share there or use a bucket'
  return [...warnings, { id: sameDiskSubject, title, detail, isNote: true }]
}

function listChainWarnings(schedule: Schedule | undefined, nowMs: number): BackupWarning[] {
  const { consecutiveFailures = 0, succeededId = '', lastError, lastBreak } = schedule ?? {}
  const warnings: BackupWarning[] = []
  if (succeededId === '') {
    const detail = 'nothing can be restored until the first one is'
    const isSevere = consecutiveFailures > 0
    warnings.push({ id: 'first', title: 'no scheduled backup is complete yet', detail, isSevere })
  }
  if (consecutiveFailures > 0) {
    const title = `the last scheduled backup failed (${consecutiveFailures} in a row)`
    const detail = lastError ?? 'find it with "schedctl op list -A", and "op get ID" says why'
    warnings.push({ id: 'failing', title, detail })
  }
  if (lastBreak?.backupId === succeededId) {
    const title = 'the last backup or its archive is broken, and no new backup is complete yet'
    warnings.push({ id: 'broken', title, detail: lastBreak.reason, isSevere: true })
  } else if (lastBreak !== undefined && nowMs - lastBreak.atMs < breakShownMs) {
    const time = new Date(lastBreak.atMs).toISOString()
    const title = `a broken backup was found at ${time}, and a new one has replaced it`
    const remedy =
      'Find out what broke it, because older backups may be affected too. ' +
      'This warning ends after an hour.'
    warnings.push({ id: 'replaced', title, detail: lastBreak.reason, remedy })
  }
  return warnings
}

/**
 * All nodes need the same settings. The schedule follows those of the metadata group's leader, and
 * any node may become that leader.
 */
function listSettingWarnings(nodes: readonly NodeBackup[]): BackupWarning[] {
  const isContinuous = nodes.some(({ archivedMs }) => archivedMs !== undefined)
  const first = nodes.find(
    (node) =>
      node.isScheduled && node.destination && isContinuous === (node.archivedMs !== undefined),
  )
  const describe = ({ isScheduled, archivedMs, destination }: NodeBackup): string | undefined => {
    if (!isScheduled) return 'lacks backup.every'
    if (isContinuous && archivedMs === undefined) return 'lacks backup.continuous'
    if (destination === undefined || destination === first?.destination) return undefined
    return `has another backup.location or backup.encryptTo than node ${first?.id}`
  }
  return nodes.flatMap((node) => {
    const difference = describe(node)
    if (difference === undefined) return []
    const detail = 'give all nodes the same backup section'
    return [{ id: `node-${node.id}`, title: `node ${node.id} ${difference}`, detail }]
  })
}
