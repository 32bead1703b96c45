// The metrics by namespace and queue. They consist of the counters from metrics-counters.ts, and
// gauges of the tasks in the shards that this node leads.

import { nextTurn } from '#base/clock'
import { ActivePauses } from '#engine/catalog/active-pauses'
import { ResourceView } from '#engine/catalog/resource-view'
import type { DueNow } from '#engine/leader/shard-queries'
import {
  attemptOutcomes,
  countedStates,
  joinKey,
  namesByCode,
  repeatCauses,
  skipReasons,
  splitKey,
  terminalStates,
} from '#machine'
import { otherQueues, type QueueCounters } from '../counters/metrics-counters.ts'
import type { Labels, MetricsPage, Sample } from './metrics-page.ts'
import type { NodeParts } from '../replicas/shard-set.ts'

/**
 * The maximum number of queues whose due tasks a scrape reports. The queues with the most due tasks
 * are chosen, and the rest are summed under `otherQueues`.
 */
const dueQueuesMax = 500
/** How long a scrape waits for a large backlog to be counted. */
const countWaitMs = 2_000
/** After this time the remaining counts begin together, so that a busy node still answers. */
const spreadMsMax = 500

const outcomes = namesByCode(attemptOutcomes, 'record')
/**
 * SKIPPED is left out, because a skipped occurrence was never a task that could run. It has a
 * counter of its own.
 */
const finalStates = terminalStates.filter((state) => state !== 'SKIPPED')

export async function addQueueMetrics(page: MetricsPage, node: NodeParts): Promise<void> {
  const view = new ResourceView(node.resources)
  const existing = view.namespaces().flatMap(({ message: { namespace } }) => {
    return view.queues(namespace).map(({ message }) => joinKey(namespace, message.queueId))
  })
  const series = node.shards.counters.series(existing, node.clock.monotonicMs())
  addCounters(page, series)
  addStored(page, node, [...series.keys()])
  const pauses = new ActivePauses({ table: () => node.resources.table }, node.quorumBoundedClock)
  const isPaused = (name: string): boolean =>
    pauses.pausedScopeOf(name, splitKey(name).id) !== undefined
  const due = await addDue(page, node, isPaused)
  page.gauge(
    'schedd_queue_paused',
    '1 while the queue, its namespace or the cluster is paused',
    [...new Set([...series.keys(), ...due])].map((name) => [
      labelsOf(name),
      Number(isPaused(name)),
    ]),
  )
}

function labelsOf(name: string): Labels {
  const { namespace, id } = splitKey(name)
  return { namespace, queue: id }
}

function addCounters(page: MetricsPage, series: ReadonlyMap<string, QueueCounters>): void {
  const queues = [...series].map(([name, counters]) => [labelsOf(name), counters] as const)
  const each = <Value>(read: (counters: QueueCounters) => Value): Sample<Value>[] =>
    queues.map(([labels, counters]) => [labels, read(counters)])
  const by = <Key extends string>(
    label: string,
    keys: readonly Key[],
    read: (counters: QueueCounters) => ReadonlyMap<Key, number>,
  ): Sample[] =>
    each(read).flatMap(([labels, counts]) =>
      keys.map((key): Sample => [{ ...labels, [label]: key }, counts.get(key) ?? 0]),
    )
  page.counter(
    'schedd_tasks_created_total',
    'Tasks created, including runs of schedules and callbacks',
    each(({ created }) => created),
  )
  page.counter(
    'schedd_tasks_finished_total',
    'Tasks that reached a final state; a redriven task counts again',
    by('state', finalStates, ({ finished }) => finished),
  )
  page.counter(
    'schedd_attempts_total',
    'Attempts that ended',
    by('outcome', outcomes, ({ attempts }) => attempts),
  )
  page.counter(
    'schedd_retries_total',
    'Failed attempts after which another one was scheduled',
    each(({ retries }) => retries),
  )
  page.counter(
    'schedd_attempts_repeated_total',
    'Attempts granted after one with an unknown outcome, which may have done the work',
    by('cause', repeatCauses, ({ repeated }) => repeated),
  )
  page.counter(
    'schedd_dead_letters_total',
    'Tasks that failed for good',
    each(({ finished }) => finished.get('FAILED') ?? 0),
  )
  page.counter(
    'schedd_occurrences_skipped_total',
    'Occurrences of schedules that did not run',
    by('reason', skipReasons, ({ skipped }) => skipped),
  )
  page.histogram(
    'schedd_dispatch_delay_seconds',
    'Time from when an attempt was due until its lease was granted',
    each(({ delay }) => delay),
  )
  page.histogram(
    'schedd_attempt_duration_seconds',
    'Time from the start of an attempt to its result',
    each(({ duration }) => duration),
  )
}

function addStored(page: MetricsPage, node: NodeParts, names: readonly string[]): void {
  const sums = new Map(names.map((name) => [name, countedStates.map(() => 0)]))
  for (const { handle, replica } of node.shards.locals.values()) {
    if (!handle.isLeader) continue
    for (const { namespace, queue, counts } of replica.machine.counts()) {
      const sum = sums.get(joinKey(namespace, queue)) ?? sums.get(otherQueues) ?? []
      for (const [at, count] of counts.entries()) sum[at] = (sum[at] ?? 0) + count
    }
  }
  page.gauge(
    'schedd_queue_tasks',
    'Stored tasks, in the shards led here',
    [...sums].flatMap(([name, sum]) =>
      countedStates.map((state, at): Sample => [{ ...labelsOf(name), state }, sum[at] ?? 0]),
    ),
  )
}

/**
 * Counts the due tasks of the shards that this node leads. Each count visits its shard's unflushed
 * tasks, so they begin in separate turns of the event loop, and calls are served in between.
 */
async function countDue({ shards, clock }: NodeParts): Promise<DueNow[]> {
  const led = [...shards.locals].filter(([, { handle }]) => handle.isLeader)
  const untilMs = clock.monotonicMs() + spreadMsMax
  let turn = Promise.resolve()
  const counts = led.map(async ([shard, local]) => {
    turn = turn.then(() => (clock.monotonicMs() < untilMs ? nextTurn(clock) : undefined))
    await turn
    const isStillLed = shards.locals.get(shard) === local && local.handle.isLeader
    return isStillLed ? [await local.queries.dueNow(countWaitMs)] : []
  })
  return (await Promise.all(counts)).flat()
}

/**
 * Adds the number, age and wait reasons of the due tasks in the shards that this node leads.
 * Returns the names of the reported queues.
 */
async function addDue(
  page: MetricsPage,
  node: NodeParts,
  isPaused: (name: string) => boolean,
): Promise<string[]> {
  const held = new Map<string, number>()
  const byQueue = new Map<string, { count: number; sinceMs: number }>()
  const answers = await countDue(node)
  for (const due of answers) {
    for (const [reason, count] of due.held) held.set(reason, (held.get(reason) ?? 0) + count)
    for (const [name, { pending, retrying, oldestMs }] of due.queues) {
      const { count, sinceMs } = byQueue.get(name) ?? { count: 0, sinceMs: Infinity }
      const sum = { count: count + pending + retrying, sinceMs: Math.min(sinceMs, oldestMs) }
      byQueue.set(name, sum)
    }
  }
  const most = [...byQueue].sort(([, a], [, b]) => b.count - a.count)
  const rest = { count: 0, sinceMs: Infinity }
  for (const [name, { count, sinceMs }] of most.splice(dueQueuesMax)) {
    rest.count += count
    // The alert on late queues ignores paused ones, which it could not recognize in this sum.
    if (!isPaused(name)) rest.sinceMs = Math.min(rest.sinceMs, sinceMs)
  }
  if (rest.count > 0) most.push([otherQueues, rest])
  const nowMs = node.clock.wallMs()
  page.gauge(
    'schedd_queue_ready',
    'Due tasks, in the shards led here',
    most.map(([name, { count }]) => [labelsOf(name), count]),
  )
  page.gauge(
    'schedd_queue_oldest_ready_seconds',
    'How long the oldest due task has waited',
    most.map(([name, { sinceMs }]) => [labelsOf(name), Math.max(0, nowMs - sinceMs) / 1_000]),
  )
  page.gauge(
    'schedd_shards_counting',
    'Shards led here that are still counting their due tasks, so that too few may be reported',
    [[{}, answers.filter(({ isWhole }) => !isWhole).length]],
  )
  page.gauge(
    'schedd_tasks_held',
    'Due tasks that a pause, a limit, a receiver or a missing worker holds back',
    [...held].map(([reason, count]) => [{ reason }, count]),
  )
  return most.map(([name]) => name)
}
