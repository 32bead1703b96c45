// The catalog records of notification rules, and of the alerts of each rule.

import { Packr } from 'msgpackr'
import { memoized } from '#engine/kernel/caches'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange, ResourceRecord } from './resource-table.ts'

export type RuleMessage = MessageOutputs['NotificationRule']

export const ruleCodec = apiCodec('NotificationRule')

export const ruleOf = memoized((record: ResourceRecord) => ruleCodec.decode(record.value))

export const conditions = [
  'DEAD_LETTERS',
  'FAILING_RECEIVERS',
  'LATE_TASKS',
  'PAUSED_SCHEDULES',
  'MISSED_RUNS',
] as const
export type Condition = (typeof conditions)[number]
export type Severity = 'info' | 'warning' | 'error' | 'critical'

/**
 * What the evaluator has decided about a rule. It has the rule's key, and outlives the rule until
 * the last message is delivered. The property names here and below are a stored format.
 */
export interface RuleState {
  /** At most one per condition. */
  readonly alerts: readonly Alert[]
  /** Some shard has not answered for several rounds. */
  readonly isPartial: boolean
}

/** The content of an alert's latest message. */
export interface Alert {
  readonly condition: Condition
  /** '': the whole namespace. */
  readonly queue: string
  readonly severity: Severity
  readonly startedMs: number
  /** `cleared`: the condition went away. `closed`: the rule no longer watches it. */
  readonly status: 'firing' | 'cleared' | 'closed'
  /** Counts the messages. */
  readonly revision: number
  readonly revisedMs: number
  readonly subjectCount: number
  readonly subjects: readonly Subject[]
  /** The sum of the weights of all subjects. */
  readonly weight: number
  readonly deliveries: readonly Delivery[]
  /** The cluster that opened the incident, if this one was restored from it meanwhile. */
  readonly raisedBy?: string
}

/** A queue or a schedule. */
export interface Subject {
  readonly id: string
  readonly detail: string
  /** Only for a condition that has both. */
  readonly kind?: 'queue' | 'schedule'
}

export interface Delivery {
  readonly channel: string
  readonly isSent: boolean
  /** The rule no longer names the channel, which is owed a closing message. */
  readonly isRemoved: boolean
  readonly error: string
  /** 0: the last try did not fail. */
  readonly failingSinceMs: number
}

const packr = new Packr({ useRecords: false })
const formatVersion = 1
const idle: RuleState = { alerts: [], isPartial: false }

export const stateOf = memoized(
  (record: ResourceRecord) => (packr.unpack(record.value) as [number, RuleState])[1],
)

export function readState(table: ResourceReader, key: string): RuleState {
  const record = table.get('ruleState', key)
  return record === undefined ? idle : stateOf(record)
}

/** Conditional on the current record; none if nothing differs. An idle rule has no record. */
export function stateChanges(table: ResourceReader, key: string, to: RuleState): ResourceChange[] {
  const record = table.get('ruleState', key)
  if (to.alerts.length === 0 && !to.isPartial) {
    return record ? [{ kind: 'ruleState', key, expected: record.version, value: undefined }] : []
  }
  // Copied, since the packer's result is a view of a much larger buffer.
  const value = Buffer.from(packr.pack([formatVersion, to]))
  if (record !== undefined && value.equals(record.value)) return []
  return [{ kind: 'ruleState', key, expected: record?.version ?? 'absent', value }]
}
