// Compares the delivery rate of one parent's children (a group) with that of as many plain tasks,
// all due in the same millisecond. They run on one cluster in the order plain, group, group, plain,
// so that a drift in the machine's speed favours neither.

import { pause } from '../lab.ts'
import { register } from '../registration.ts'
import {
  type ComparedScenario,
  describeFaults,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import type { Subject } from '../subject.ts'

const tasksDefault = 30_000
const warmUpTasksMax = 10_000
/** The margin between the expected end of the registration and the due time. */
const spareMs = 2_000

export const group: ComparedScenario = {
  name: 'group',
  summary: 'the children of one parent, then the parent; in turns with as many plain tasks',
  columns: ['members', 'plain tasks', 'members, of plain tasks'],
  isLong: true,
  run,
}

interface Turn {
  readonly isGroup: boolean
  readonly count: number
  readonly prefix: string
  /** How long the registration may take. */
  readonly leadMs: number
}

interface Drained extends Turn {
  readonly registerMs: number
  readonly drainMs: number
  readonly lost: number
  readonly duplicates: number
  readonly early: number
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const marginMs = options.smoke ? 0 : spareMs
  const small = { count: Math.min(count, warmUpTasksMax), leadMs: marginMs }
  await drain(subject, { ...small, isGroup: false, prefix: `warm-${options.run}-` })
  const warm = await drain(subject, {
    ...small,
    isGroup: true,
    prefix: `warm-group-${options.run}-`,
  })
  const leadMs = Math.ceil((1.5 * warm.registerMs * count) / warm.count) + marginMs
  const meter = await subject.startMeter()
  const turns: Drained[] = []
  for (const [at, isGroup] of [false, true, true, false].entries()) {
    turns.push(
      await drain(subject, { isGroup, count, leadMs, prefix: `turn-${options.run}-${at}-` }),
    )
  }
  const costs = await meter.lap()
  meter.stop()
  const sum = (of: (turn: Drained) => number): number =>
    turns.reduce((all, one) => all + of(one), 0)
  const rateOf = (isGroup: boolean, time: 'drainMs' | 'registerMs'): number =>
    (2 * count * 1_000) / sum((one) => (one.isGroup === isGroup ? one[time] : 0))
  const [members, plain] = [rateOf(true, 'drainMs'), rateOf(false, 'drainMs')]
  const exactness = {
    expected: turns.length * count,
    lost: sum((one) => one.lost),
    duplicates: sum((one) => one.duplicates),
    strangers: 0,
    firstLost: [],
  }
  const faults = describeFaults(exactness)
  if (turns.some((one) => one.early > 0)) faults.push('deliveries were early')
  if (!options.smoke && turns.some((one) => one.registerMs > leadMs))
    faults.push('the registration ended too late')
  const figures = [
    { name: 'members', value: members, unit: 'deliveries/s' },
    { name: 'plain tasks', value: plain, unit: 'deliveries/s' },
    {
      name: 'members, of plain tasks',
      value: (100 * members) / plain,
      unit: '%',
      bar: { atLeast: 70 },
    },
    { name: 'members added', value: rateOf(true, 'registerMs'), unit: 'tasks/s' },
    { name: 'plain tasks created', value: rateOf(false, 'registerMs'), unit: 'tasks/s' },
  ]
  return { figures, tasks: exactness.expected, costs, costsAtRest: costs, exactness, faults }
}

/**
 * Registers the tasks of one turn and waits for their delivery. `count` includes a group's parent.
 */
async function drain(subject: Subject, turn: Turn): Promise<Drained> {
  const { prefix, count, leadMs } = turn
  await subject.sink.clear()
  const startedMs = Date.now()
  const at = startedMs + leadMs
  if (turn.isGroup) {
    const children = Array.from({ length: count - 1 }, (_, i) => ({ taskId: prefix + i, at }))
    await subject.addGroup({ taskId: `${prefix}parent`, at }, children)
  } else
    await register({ addMany: (tasks) => subject.addMany(tasks), prefix, count, dueMs: () => at })
  const registerMs = Date.now() - startedMs
  await pause(Math.max(0, at - Date.now()))
  await subject.sink.waitForArrivals(count, 180_000 + count)
  const drainMs = Date.now() - at
  await subject.quiet()
  const { distinctKeys, duplicates, early } = await subject.sink.stats()
  return { ...turn, registerMs, drainMs, lost: count - distinctKeys, duplicates, early }
}
