// The promises of the guide to queues, as checks of a history: safety, progress and order.

import { shardOf } from '#proto'
import {
  hasRoom,
  type NaiveQueue,
  overlaps,
  type Resource,
  type Start,
  type Task,
  transitMs,
} from './naive-queue.ts'

export type Report = (rule: string, atMs: number, text: string) => void

/** A task may be passed until it has waited for this long. */
const announceMs = 250
/** A task must start if it has had room for this long. A pause takes effect as quickly. */
const promptMs = 500
const stepMs = 100
const exactKeysPerShardMax = 32

export function checkSafety(queue: NaiveQueue, report: Report): void {
  const { tasks, starts, pauses } = queue.history
  for (const task of tasks) {
    if (queue.firstStarts.has(task) || task.change?.type === 'cancel') continue
    report('lost', queue.setup.lengthMs, `${task.id} never started`)
  }
  for (const start of starts) {
    const { task, fromMs } = start
    const fail = (rule: string): void => report(rule, fromMs, `${task.id} started`)
    const first = queue.firstStarts.get(task) ?? start
    const leasedMs = findEarliestLeaseMs(queue, start)
    if (fromMs < task.dueMs) fail('early')
    // A node that is killed takes the outcomes of its webhooks with it.
    if (first !== start && !(task.isWebhook && queue.findOutage(first))) fail('doubled')
    if (task.change?.type === 'cancel' && leasedMs > task.change.untilMs) fail('cancelled')
    for (const { certain } of pauses.filter((pause) => pause.queue === task.queue)) {
      if (leasedMs > certain.fromMs + promptMs && fromMs < certain.untilMs) fail('paused')
    }
  }
  for (const resource of queue.resources.values()) checkLimit(queue, resource, report)
}

/** A lease that was granted just before a kill may reach its worker only after the failover. */
function findEarliestLeaseMs(queue: NaiveQueue, { fromMs }: Start): number {
  return (
    Math.min(fromMs, queue.findOutage({ fromMs, untilMs: fromMs })?.fromMs ?? fromMs) - transitMs
  )
}

function checkLimit(queue: NaiveQueue, resource: Resource, report: Report): void {
  const { name, starts, rate, burst, concurrency } = resource
  for (const [at, { fromMs }] of starts.entries()) {
    const soFar = starts.slice(0, at + 1)
    const running = soFar.filter(
      (one) => one.untilMs > fromMs && one.task.change?.type !== 'cancel',
    )
    if (concurrency > 0 && running.length > concurrency) {
      report('concurrency', fromMs, `${name} ran ${running.map(({ task }) => task.id).join(', ')}`)
    }
    for (const [from, first] of rate > 0 ? soFar.entries() : []) {
      const count = soFar.length - from
      if (count <= burst + (rate * (fromMs - findEarliestLeaseMs(queue, first))) / 1_000) continue
      report('rate', fromMs, `${name} started ${count} tasks in ${fromMs - first.fromMs} ms`)
    }
  }
}

export function checkProgress(queue: NaiveQueue, report: Report): void {
  const rated = [...queue.resources.values()].filter(({ rate }) => rate > 0)
  /** For each rate limit, since when it alone has held back a task. */
  let backlogs = new Map<Resource, number>()
  for (let untilMs = promptMs; untilMs < queue.setup.lengthMs; untilMs += stepMs) {
    const span = { fromMs: untilMs - promptMs, untilMs }
    const before = backlogs
    backlogs = new Map()
    if (!queue.isCalm(span)) continue
    const [idle] = queue.listStartable(span)
    if (idle) report('progress', untilMs, `${idle.id} has had room for ${promptMs} ms`)
    for (const task of queue.listStartable(span, rated)) {
      const [limit, another] = queue.needsOf(task).limits.filter((one) => !hasRoom(one, span))
      if (limit && !another) backlogs.set(limit, before.get(limit) ?? span.fromMs)
    }
    for (const [{ name, rate, starts }, fromMs] of backlogs) {
      const count = starts.filter((one) => one.fromMs >= fromMs && one.fromMs <= untilMs).length
      if (count >= Math.floor((0.95 * rate * (untilMs - fromMs - promptMs)) / 1_000)) continue
      report('unused rate', untilMs, `${name} started ${count} tasks in ${untilMs - fromMs} ms`)
    }
  }
}

/** A start, and the waiting tasks that could have had its slot or token instead. */
interface Choice extends Start {
  readonly rivals: readonly Task[]
  /** The number of slots or tokens that may have been given out together with this one. */
  readonly atOnce: number
  /** Whether only one slot of one worker can run the task. */
  readonly isSerial: boolean
  readonly priorityOf: (task: Task) => number
}

export function checkOrder(queue: NaiveQueue, report: Report): void {
  const choices = queue.history.starts.map((start): Choice => {
    const { task, fromMs } = start
    const { limits, workers } = queue.needsOf(task)
    const used = queue.listUsed(start)
    const slots = workers.reduce((sum, { concurrency }) => sum + concurrency, 0)
    // Leases that are granted together may arrive in any order, unless they need the same slot.
    const span = { fromMs: fromMs - announceMs - transitMs, untilMs: fromMs + transitMs }
    const isRival = (other: Task): boolean => {
      const needs = queue.needsOf(other)
      if (slots === 1 && needs.workers.length === 1 && needs.workers[0] === workers[0]) return true
      if ((queue.firstStarts.get(other)?.fromMs ?? Infinity) <= span.untilMs) return false
      return used.some((one) => needs.limits.includes(one) || needs.workers.includes(one))
    }
    const isJudged =
      used.length > 0 && queue.isCalm(span) && !(task.change && overlaps(task.change, span))
    return {
      ...start,
      rivals: isJudged
        ? queue.listStartable({ ...span, untilMs: fromMs }, used).filter(isRival)
        : [],
      atOnce: slots || Math.min(...limits.map(({ concurrency, burst }) => concurrency || burst)),
      isSerial: slots === 1,
      priorityOf: ({ change, priority }) =>
        change?.type === 'update' && change.untilMs < fromMs ? change.priority : priority,
    }
  })
  checkPriorities(queue, choices, report)
  checkTurns(queue, choices, 'queue', report)
  checkTurns(queue, choices, 'key', report)
  const withManyKeys = findQueuesWithManyKeys(queue)
  const passCounts = new Map<Task, number>()
  for (const { task, fromMs, rivals, atOnce, isSerial, priorityOf } of choices) {
    for (const rival of rivals) {
      if (rival.queue !== task.queue || rival.key !== task.key) continue
      if (priorityOf(rival) !== priorityOf(task) || rival.dueMs >= task.dueMs) continue
      const count = add(passCounts, rival, 1)
      const isExact = isSerial && !rival.isWebhook && queue.setup.workers.length === 1
      // If a queue has many keys, they take turns on each shard, so the shards can pass each other.
      const slots = isExact && !withManyKeys.includes(task.queue) ? 0 : atOnce
      if (count <= (queue.setup.shards - 1) * slots) continue
      report('due order', fromMs, `${rival.id} was passed ${count} times, last by ${task.id}`)
    }
  }
}

/** Only aged tasks pass a higher priority, and they get one start in five: no more and no fewer. */
function checkPriorities(queue: NaiveQueue, choices: readonly Choice[], report: Report): void {
  const { queues, workers } = queue.setup
  /** For each waiting task, the starts that aged tasks have taken from it beyond their share. */
  const excess = new Map<Task, number>()
  /** For each aged task, the starts that have passed it since any aged task had one. */
  const droughts = new Map<Task, number>()
  for (const { task, fromMs, rivals, atOnce, priorityOf } of choices) {
    const computeLevel = (one: Task, atMs: number): number => {
      const agingMs = queues.find(({ id }) => id === one.queue)?.agingMs ?? Infinity
      return priorityOf(one) + Math.floor((atMs - one.dueMs) / agingMs)
    }
    // Each worker and limit may count to five by itself.
    const counterCount = workers.length + queue.needsOf(task).limits.length
    const higher = rivals.filter((rival) => priorityOf(rival) > priorityOf(task))
    for (const rival of excess.keys()) add(excess, rival, -1 / 5)
    for (const rival of higher) {
      const text = `${task.id} passed ${rival.id}, which has priority ${priorityOf(rival)}`
      if (computeLevel(task, fromMs) < priorityOf(rival)) report('priority', fromMs, text)
      else if (add(excess, rival, 1) > counterCount + atOnce) report('aged share', fromMs, text)
    }
    // The urgent tasks age too, so a task is ahead only once it has caught up with all of them.
    const urgent = [task, ...rivals].filter((one) => priorityOf(one) >= priorityOf(task))
    const topLevel = Math.max(...urgent.map((one) => computeLevel(one, fromMs)))
    const aged = new Set(
      rivals.filter(
        (one) =>
          priorityOf(one) < priorityOf(task) && computeLevel(one, fromMs - promptMs) > topLevel,
      ),
    )
    for (const one of droughts.keys()) if (higher.length > 0 || !aged.has(one)) droughts.delete(one)
    for (const one of aged) {
      const count = add(droughts, one, 1)
      if (count > 5 * (counterCount + atOnce))
        report('aging', fromMs, `${count} starts in a row passed ${one.id}`)
    }
  }
}

/** Counts by how many turns each queue or key has got ahead of each other one that is waiting. */
function checkTurns(
  queue: NaiveQueue,
  choices: readonly Choice[],
  by: 'queue' | 'key',
  report: Report,
): void {
  const { shards, nodes } = queue.setup
  const withManyKeys = by === 'key' ? findQueuesWithManyKeys(queue) : []
  const leads = new Map<string, Map<string, number>>()
  for (const { task, worker, fromMs, rivals, atOnce, priorityOf } of choices) {
    const formatName = (one: Task): string =>
      `${one.queue}${by === 'key' ? `/${one.key}` : ''} at priority ${priorityOf(one)}`
    const competes = (one: Task): boolean =>
      by === 'key'
        ? one.queue === task.queue
        : queue.needsOf(one).workers.some(({ name }) => name === worker?.id)
    const [own, hasManyKeys] = [formatName(task), withManyKeys.includes(task.queue)]
    const turns = by === 'key' ? 1 / task.weight : 1
    // Many keys take turns on each shard, so only a wait without any start is wrong.
    const leadMax = (hasManyKeys ? shards + 1 : 1) + nodes + (atOnce - 1) * turns
    for (const others of leads.values()) add(others, own, hasManyKeys ? -Infinity : -turns)
    // An aged task that passes a higher priority takes no turn from the tasks that have not aged.
    if (rivals.some((one) => priorityOf(one) > priorityOf(task))) continue
    const passed = rivals.filter(
      (one) => priorityOf(one) === priorityOf(task) && one[by] !== task[by] && competes(one),
    )
    const before = leads.get(own)
    const after = new Map(
      passed.map(formatName).map((name) => [name, (before?.get(name) ?? 0) + turns]),
    )
    leads.set(own, after)
    for (const [other, lead] of after) {
      if (lead > leadMax + 0.001)
        report(`${by} turns`, fromMs, `${own} is ${lead.toFixed(1)} turns ahead of ${other}`)
    }
  }
}

/** Lists the queues that have too many fairness keys on some shard for exact turns. */
function findQueuesWithManyKeys({ setup, history }: NaiveQueue): string[] {
  const keys = new Map<string, Set<string>>()
  return history.tasks.flatMap(({ id, queue, key }) => {
    const place = `${queue}/${shardOf('default', id, setup.shards)}`
    const found = (keys.get(place) ?? new Set<string>()).add(key)
    keys.set(place, found)
    return found.size === exactKeysPerShardMax + 1 ? [queue] : []
  })
}

/** Adds to a count, which never falls below zero, and returns the result. */
function add<K>(counts: Map<K, number>, key: K, amount: number): number {
  const count = Math.max(0, (counts.get(key) ?? 0) + amount)
  counts.set(key, count)
  return count
}
