// Checks a chaos run with the simulation's checkers. It compares the responses that clients got,
// the deliveries that the receiver saw, and the state on the nodes' disks.

import type { AttemptRecord, TaskRecord } from '#machine'
import { CallbackChecker } from '#test-cluster/sim/checkers/callbacks'
import { DeliveryChecker } from '#test-cluster/sim/checkers/deliveries'
import { checkEndings, checkRecord, endStates } from '#test-cluster/sim/checkers/endings'
import { OccurrenceChecker } from '#test-cluster/sim/checkers/occurrences'
import { checkRepeats, type ExecutorFaults } from '#test-cluster/sim/checkers/repeats'
import { type Span, StartChecker } from '#test-cluster/sim/checkers/starts'
import { type History, wasAsked } from '#test-cluster/sim/history'
import { epochMs } from '#test-cluster/sim/machine-clock'
import type { Arrival } from '#test-cluster/sim/receivers'
import type { StoredShard } from '#test-cluster/rig/stored-state'

/** The workload's attempts time out after two seconds. The rest is left for the way back. */
const timelyAnswerMsMax = 1_500

export interface StoredNode {
  readonly node: number
  readonly shards: ReadonlyMap<number, StoredShard>
}

export interface Evidence {
  readonly history: History
  /** The deliveries, in order of arrival. */
  readonly arrivals: readonly Arrival[]
  /** When the receiver answered, for the arrivals that it answered with a success. */
  readonly answeredMs: ReadonlyMap<Arrival, number>
  readonly executorFaults: ExecutorFaults
  readonly sessionTtlMs: number
  readonly stored: readonly StoredNode[]
  readonly beganMs: number
  /** Occurrences that were due by this time must have ended. */
  readonly untilMs: number
  /** The maximum clock error of a node that serves a call. */
  readonly slackMs: number
  /** How far the nodes' clocks may be ahead of the test's clock. */
  readonly aheadMs: number
  readonly holdLagMs: number
  /** True if there were no faults, so that no attempt may be repeated. */
  readonly isCalm: boolean
  /** Returns a time at which this log entry did not exist yet, if one is known. */
  readonly notYetMs: (shard: number, index: number) => number | undefined
  /** Returns true if a fault may have delayed the node's requests during this period. */
  readonly mayBeHeldUp: (node: number, fromMs: number, untilMs: number) => boolean
}

export interface Verdict {
  /** Describes work that has not finished yet, or is '' if all has. */
  readonly open: string
  readonly violations: readonly string[]
}

interface ShardRecord {
  readonly shard: number
  readonly record: TaskRecord
}

export function judge(evidence: Evidence): Verdict {
  const violations: string[] = []
  const violated = (what: string): void => void violations.push(what)
  const { history, beganMs, slackMs, aheadMs, holdLagMs } = evidence
  const places = collectNewestRecords(evidence.stored)
  const recordOf = (key: string): TaskRecord | undefined => places.get(key)?.record
  const came = new Map(
    evidence.arrivals.map(({ key, token, arrivedMs }) => [`${key} ${token}`, arrivedMs]),
  )
  const granted = (key: string, token: number): Span => ({
    fromMs: evidence.notYetMs(places.get(key)?.shard ?? 0, token) ?? 0,
    untilMs: came.get(`${key} ${token}`) ?? Number.POSITIVE_INFINITY,
  })
  const callbacks = new CallbackChecker(violated)
  const occurrences = new OccurrenceChecker({ history, recordOf, beganMs, slackMs }, violated)
  const starts = new StartChecker({ history, granted, holdLagMs: () => holdLagMs }, violated)
  const seen = { history, starts, occurrences, callbacks, aheadMsMax: () => aheadMs }
  const deliveries = new DeliveryChecker(seen, violated)
  for (const arrival of evidence.arrivals) {
    deliveries.arrived(addSenderDetails(evidence, arrival, recordOf(arrival.key)))
  }
  const open = describeUnfinished(evidence, { recordOf, occurrences, callbacks })
  if (open !== '') return { open, violations }
  const arrivalsOf = (key: string): readonly Arrival[] => deliveries.byTask.get(key) ?? []
  const ending = { history, isCalm: evidence.isCalm, slackMs, arrivalsOf, recordOf }
  checkEndings(ending, violated)
  const repeats = {
    successes: evidence.arrivals
      .filter((arrival) => hasSucceededInTime(evidence, arrival, recordOf(arrival.key)))
      .map((arrival) => addSenderDetails(evidence, arrival, recordOf(arrival.key))),
    arrivals: evidence.arrivals,
    recordOf,
    faults: evidence.executorFaults,
    sessionTtlMs: evidence.sessionTtlMs,
    saw: (what: string) => history.saw(what),
  }
  checkRepeats(repeats, violated)
  for (const story of history.schedules.values()) {
    occurrences.judge(story, evidence.untilMs)
  }
  // Check the records of occurrences and callbacks. Worker tasks have their own checker.
  for (const { record } of places.values()) {
    const isJudged = history.tasks.has(record.key) || record.definition.extra?.handler !== undefined
    if (!isJudged && record.endedAtMs > 0) checkRecord(ending, record, violated)
  }
  compareReplicas(evidence.stored, violated)
  return { open: '', violations }
}

/** Returns each task's record from the most advanced replica of its shard. */
function collectNewestRecords(stored: readonly StoredNode[]): ReadonlyMap<string, ShardRecord> {
  const best = new Map<number, StoredShard>()
  for (const [shard, state] of stored.flatMap(({ shards }) => [...shards])) {
    if (state.appliedIndex > (best.get(shard)?.appliedIndex ?? -1)) best.set(shard, state)
  }
  const places = new Map<string, ShardRecord>()
  for (const [shard, { records }] of best) {
    for (const [key, record] of records) places.set(key, { shard, record })
  }
  return places
}

/**
 * Adds the sender from the task's record to an arrival. If that node was paused or cut off, the
 * request may have been sent at any time since the attempt began, so the earliest time is assumed.
 */
function addSenderDetails(
  evidence: Evidence,
  arrival: Arrival,
  record: TaskRecord | undefined,
): Arrival {
  const isIt = ({ token }: AttemptRecord): boolean => token === arrival.token
  const attempt = record?.attempts.find(isIt)
  if (attempt === undefined) return arrival
  const startedMs = Math.min(arrival.arrivedMs, attempt.startedAtMs - epochMs)
  const isLate = evidence.mayBeHeldUp(attempt.nodeId, startedMs, arrival.arrivedMs)
  return { ...arrival, node: attempt.nodeId, ...(isLate ? { sentMs: startedMs } : {}) }
}

/**
 * Whether the receiver answered with a success before the attempt's timeout. A node that stood
 * still meanwhile finds that answer in its socket, and must not call the attempt timed out.
 */
function hasSucceededInTime(
  evidence: Evidence,
  arrival: Arrival,
  record: TaskRecord | undefined,
): boolean {
  const answeredMs = evidence.answeredMs.get(arrival)
  const attempt = record?.attempts.find(({ token }) => token === arrival.token)
  if (answeredMs === undefined || attempt === undefined) return false
  if (attempt.outcome !== 'TIMED_OUT') return true
  const startedMs = Math.min(arrival.arrivedMs, attempt.startedAtMs - epochMs)
  return answeredMs - startedMs <= timelyAnswerMsMax
}

function describeUnfinished(
  { history, untilMs }: Evidence,
  by: {
    readonly recordOf: (key: string) => TaskRecord | undefined
    readonly occurrences: OccurrenceChecker
    readonly callbacks: CallbackChecker
  },
): string {
  for (const story of history.tasks.values()) {
    const record = by.recordOf(story.key)
    const isMade = story.writes[0]?.outcome === 'done'
    if (record === undefined) {
      if (isMade && !wasAsked(story, ['delete'])) return `${story.key} is gone`
      continue
    }
    if (!endStates.includes(record.state)) return `${story.key} is ${record.state}`
    const untold = by.callbacks.describeUnfinished(story, record)
    if (untold !== '') return untold
  }
  for (const story of history.schedules.values()) {
    story.checkedMs = 0
    const open = by.occurrences.describeUnfinished(story, untilMs)
    if (open !== '') return open
  }
  return ''
}

/** Checks that replicas agree on each version of a task, and on all tasks at the same index. */
function compareReplicas(stored: readonly StoredNode[], violated: (what: string) => void): void {
  const first = new Map<number, { readonly node: number; readonly state: StoredShard }>()
  const replicas = stored.flatMap(({ node, shards }) =>
    [...shards].map(([shard, state]) => ({ node, shard, state })),
  )
  for (const { node, shard, state } of replicas) {
    const other = first.get(shard)
    if (other === undefined) {
      first.set(shard, { node, state })
      continue
    }
    const pair = `shard ${shard}, nodes ${other.node} and ${node}`
    const isSame = other.state.appliedIndex === state.appliedIndex
    if (isSame && other.state.tasks.size !== state.tasks.size) {
      violated(`${pair}: ${other.state.tasks.size} and ${state.tasks.size} tasks at one entry`)
    }
    for (const [key, record] of state.records) {
      const there = other.state.records.get(key)
      const isOne = there !== undefined && (isSame || there.version === record.version)
      if (isSame && there === undefined) violated(`${pair}: only one of them has ${key}`)
      if (!isOne || other.state.tasks.get(key) === state.tasks.get(key)) continue
      violated(`${pair}: ${key} differs at version ${record.version}`)
    }
  }
}
