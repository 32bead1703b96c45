// Evaluates the conditions of a notification rule that concern the whole cluster: its disks and its
// backups. They are derived from the same warnings as the problem list.

import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import type { RuleMessage, Subject } from '#engine/catalog/notification-records'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { listBackupWarnings, noBackupsWarning } from '../cluster/backup-health.ts'
import { describeFreeSpace, listDiskWarnings } from '../cluster/disk-warnings.ts'
import type { ProblemInputs } from '../problems/scene.ts'

type Report = Pick<NodeReport, 'diskFreeBytes' | 'diskUsedBytes' | 'isDiskFull' | 'backup'>

/** The report of every node by its id, or undefined for a node that did not answer. */
export type NodeAnswers = ReadonlyMap<number, Report | undefined>

export interface ClusterFinding {
  /** All subjects, worst first. */
  readonly subjects: readonly Subject[]
  readonly isSevere: boolean
  readonly isComplete: boolean
}

export function findLowDisks(
  nodes: NodeAnswers,
  rule: RuleMessage,
  wasFound: (id: string) => boolean,
): ClusterFinding {
  const warnings = listDiskWarnings(selectReports(nodes))
    .filter(({ isFull }) => isFull || rule.lowDisks?.onlyFull !== true)
    .sort((a, b) => a.freeBytes - b.freeBytes)
  return {
    subjects: warnings.map((one) => ({ id: String(one.node), detail: describeFreeSpace(one) })),
    isSevere: warnings.some(({ isFull }) => isFull),
    // A node that has stopped on its full disk reports nothing, which must not resolve its alert.
    isComplete: [...nodes].every(([id, report]) => report !== undefined || !wasFound(String(id))),
  }
}

export function findFailingBackups(
  nodes: NodeAnswers,
  rule: RuleMessage,
  scene: ProblemInputs,
): ClusterFinding {
  const reports = selectReports(nodes)
  const schedule = readBackupSchedule(scene.table)
  // The first backup may simply take a while. If it fails, another warning says so.
  const ignored = [noBackupsWarning.id, 'first']
  const failureCount = schedule?.consecutiveFailures ?? 0
  if (failureCount < (rule.failingBackups?.minFailures ?? 0)) ignored.push('failing')
  const warnings = listBackupWarnings(reports, schedule, scene.nowMs).filter(
    ({ id }) => !ignored.includes(id),
  )
  return {
    // The reasons are left out. They name locations, and a namespace's viewers can read its alerts.
    subjects: warnings.map(({ id, title }) => ({ id, detail: title })),
    isSevere: warnings.some(({ isSevere }) => isSevere === true),
    isComplete: reports.size > 0,
  }
}

function selectReports(nodes: NodeAnswers): Map<number, Report> {
  return new Map([...nodes].flatMap(([id, report]) => (report ? [[id, report]] : [])))
}
