// The replicated records of notification rules and their alerts. A rule watches for conditions such
// as dead letters. An alert is one incident of a condition, and its messages go to the rule's
// channels.

import { Packr } from 'msgpackr'
import { memoized } from '#engine/kernel/caches'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange, ResourceRecord } from './resource-table.ts'

export type RuleMessage = MessageOutputs['NotificationRule']

export const ruleCodec = apiCodec('NotificationRule')

export const decodeRule = memoized((record: ResourceRecord) => ruleCodec.decode(record.value))

export const conditions = [
  'DEAD_LETTERS',
  'FAILING_RECEIVERS',
  'LATE_TASKS',
  'PAUSED_SCHEDULES',
  'MISSED_RUNS',
  'LOW_DISKS',
  'FAILING_BACKUPS',
  'PROBLEMS',
] as const
export type Condition = (typeof conditions)[number]
export type Severity = 'info' | 'warning' | 'error' | 'critical'

/**
 * A rule's alerts after its last evaluation. The record has the same key as the rule, and outlives
 * it until the last message is delivered. The property names here and below are a stored format.
 */
export interface RuleState {
  /** The alerts, at most one per condition. */
  readonly alerts: readonly Alert[]
  /** True if some shard has not responded for several evaluations. */
  readonly isPartial: boolean
}

/** The content of an alert's latest message. */
export interface Alert {
  readonly condition: Condition
  /** The queue that the rule watches, or '' for the whole namespace. */
  readonly queue: string
  readonly severity: Severity
  readonly startedMs: number
  /** `cleared` means that the condition ended, and `closed` that the rule no longer watches it. */
  readonly status: 'firing' | 'cleared' | 'closed'
  /** A counter that increases with each new message about this alert. */
  readonly revision: number
  readonly revisedMs: number
  readonly subjectCount: number
  readonly subjects: readonly Subject[]
  /** The size of the problem, summed over all affected queues and schedules. */
  readonly weight: number
  /** When the newest dead letter failed that a message has covered. */
  readonly newestMs?: number
  readonly deliveries: readonly Delivery[]
  /** The cluster that raised the alert, if this cluster has since been restored from its backup. */
  readonly raisedBy?: string
}

/** A queue, a schedule, a node or a backup check that an alert is about. */
export interface Subject {
  readonly id: string
  readonly detail: string
  /** The kind is set only for a condition that can affect both queues and schedules. */
  readonly kind?: 'queue' | 'schedule'
}

export interface Delivery {
  readonly channel: string
  readonly isSent: boolean
  /** True if the channel was removed from the rule, but must still get a closing message. */
  readonly isRemoved: boolean
  readonly error: string
  /** When sending began to fail, or 0 if the last try did not fail. */
  readonly failingSinceMs: number
}

const packr = new Packr({ useRecords: false })
const formatVersion = 1
const idle: RuleState = { alerts: [], isPartial: false }

export const decodeRuleState = memoized(
  (record: ResourceRecord) => (packr.unpack(record.value) as [number, RuleState])[1],
)

export function readState(table: ResourceReader, key: string): RuleState {
  const record = table.get('ruleState', key)
  return record === undefined ? idle : decodeRuleState(record)
}

/**
 * Builds the changes that store a rule's state, provided that its record has not changed meanwhile.
 * There are none if nothing differs. The record of a rule with nothing to report is deleted.
 */
export function buildRuleStateChanges(
  table: ResourceReader,
  key: string,
  to: RuleState,
): ResourceChange[] {
  const record = table.get('ruleState', key)
  if (to.alerts.length === 0 && !to.isPartial) {
    return record ? [{ kind: 'ruleState', key, expected: record.version, value: undefined }] : []
  }
  // Copy the bytes, since the packer's result is a view of a much larger buffer.
  const value = Buffer.from(packr.pack([formatVersion, to]))
  if (record !== undefined && value.equals(record.value)) return []
  return [{ kind: 'ruleState', key, expected: record?.version ?? 'absent', value }]
}
