// Draws what a request selects and what it edits. Each choice is written three times: for the API,
// for `schedctl`, and as what a user means by it.

import {
  type Entry,
  listAncestors,
  listTasks,
  type Snapshot,
  stateOf,
  type Task,
} from './snapshot.ts'
import { handlers, queues, teams, type World } from './world.ts'

export interface Selection {
  readonly request: object
  /** The arguments of `schedctl`. */
  readonly words: string
  readonly names: (entry: Entry, snapshot: Snapshot) => boolean
  /** If true, the request has a mistake, and may be refused as invalid. */
  readonly isMistake?: boolean
}

/** A script's list of queues has come out empty. */
export const emptyList: Selection = {
  request: { filter: { labelSelector: 'team', queues: [] } },
  words: '-l team --queue=',
  names: () => false,
  isMistake: true,
}

export const allSchedules: Selection = {
  request: { filter: {} },
  words: '--all',
  names: ({ schedule }) => schedule !== undefined,
}

type Term = [filter: object, words: string, holds: (task: Task, snapshot: Snapshot) => boolean]

/** Draws a filter. It means the states `implied`, unless it names one of those `offered`. */
export function drawTaskFilter(
  world: World,
  now: Snapshot,
  implied: readonly string[],
  offered = implied,
): Selection {
  const { prng } = world
  const [queue, team, target] = [prng.pick(queues), prng.pick(teams), prng.pick(handlers)]
  const pickId = (read: (task: Task) => string | undefined): string =>
    prng.pick(['none', ...listTasks(now).flatMap((task) => read(task) ?? [])])
  const [parentId, scheduleId] = [
    pickId((task) => task.parent?.taskId),
    pickId((task) => task.scheduleId),
  ]
  if (world.oneIn(15)) return emptyList
  const [filter, words, holds] = prng.pick<Term>([
    [{}, '--all', () => true],
    [{ labelSelector: 'team' }, '-l team', (task) => task.labels?.['team'] !== undefined],
    [{ queues: [queue] }, `--queue ${queue}`, (task) => task.queue === queue],
    [
      { labelSelector: `team=${team}` },
      `-l team=${team}`,
      (task) => task.labels?.['team'] === team,
    ],
    [{ target }, `--target ${target}`, (task) => task.target?.worker?.handler === target],
    [{ taskIdPrefix: 'task' }, '--prefix task', ({ taskId = '' }) => taskId.startsWith('task')],
    [{ scheduleId }, `--schedule ${scheduleId}`, (task) => task.scheduleId === scheduleId],
    [
      { parentId, includeDescendants: true },
      `--parent ${parentId}`,
      (task, all) =>
        [task, ...listAncestors(all, task)].some(({ parent }) => parent?.taskId === parentId),
    ],
  ])
  const state = offered.length === 0 || world.oneIn(3) ? undefined : prng.pick(offered)
  const states = state === undefined ? implied : [state]
  return {
    request: { filter: { ...filter, ...(state && { states: [`TASK_STATE_${state}`] }) } },
    words: state === undefined ? words : `${words.replace('--all', '')} --state ${state}`,
    names: ({ task }, all) =>
      task !== undefined && states.includes(stateOf(task)) && holds(task, all),
  }
}

export function drawScheduleFilter({ prng }: World): Selection {
  const [queue, team] = [prng.pick(queues.slice(0, 2)), prng.pick(teams)]
  return prng.pick<Selection>([
    allSchedules,
    {
      request: { filter: { queues: [queue] } },
      words: `--filter queue=${queue}`,
      names: ({ schedule }) => schedule?.taskTemplate?.queue === queue,
    },
    {
      request: { filter: { labelSelector: `team=${team}` } },
      words: `--filter labels=team=${team}`,
      names: ({ schedule }) => schedule?.labels?.['team'] === team,
    },
  ])
}

export function selectById(kind: 'task' | 'schedule' | 'queue', id: string): Selection {
  return {
    request: { [`${kind}Id`]: id },
    words: id,
    names: ({ name }) => name === `${kind}/${id}`,
  }
}

/** Draws one task, which is usually in one of the states that suit the request. */
export function drawTask(world: World, now: Snapshot, states: readonly string[]): Selection {
  const suited = listTasks(now).filter((task) => states.includes(stateOf(task)) || world.oneIn(30))
  return selectById(
    'task',
    world.prng.pick(['none', ...suited.flatMap(({ taskId }) => taskId ?? [])]),
  )
}

export function drawSchedule({ prng }: World, now: Snapshot): Selection {
  const ids = [...now.values()].flatMap(({ schedule }) => schedule?.scheduleId ?? [])
  return selectById('schedule', ids.length === 0 ? 'none' : prng.pick(ids))
}

export interface Edit {
  readonly words: string
  /** The new values, in the shape of the record. */
  readonly sets: object
  /** The other fields that the manual says are replaced along with these. */
  readonly displaces?: readonly string[]
}

const inRetryPolicy = (...names: string[]): string[] => names.map((name) => `retryPolicy.${name}`)
export const backoffPaths = inRetryPolicy('minBackoff', 'maxBackoff', 'backoffMultiplier')

export const noEdit: Edit = { words: '', sets: {} }

export const newBackoff: Edit = {
  words: '--min-backoff 50m',
  sets: { retryPolicy: { minBackoff: '3000s' } },
  displaces: inRetryPolicy('waits'),
}

export const policyEdits: readonly Edit[] = [
  { words: '--attempt-timeout 2m', sets: { attemptTimeout: '120s' } },
  { words: '--max-attempts 1', sets: { retryPolicy: { maxAttempts: 1 } } },
  { words: '--max-attempts 7', sets: { retryPolicy: { maxAttempts: 7 } } },
  { words: '--max-age 20d', sets: { retryPolicy: { maxAge: '1728000s' } } },
  { words: '--retry-jitter 0.3', sets: { retryPolicy: { jitter: 0.3 } } },
  newBackoff,
  {
    words: '--min-backoff 40m --max-backoff 5h',
    sets: { retryPolicy: { minBackoff: '2400s', maxBackoff: '18000s' } },
    displaces: inRetryPolicy('waits'),
  },
  {
    words: '--retry-waits 3h,4h',
    sets: { retryPolicy: { waits: ['10800s', '14400s'] } },
    displaces: [...backoffPaths, ...inRetryPolicy('maxAttempts', 'maxAge', 'jitter')],
  },
]

export const taskEdits: readonly Edit[] = [
  ...policyEdits,
  { words: '--priority 8', sets: { priority: 8 } },
  { words: '--queue billing', sets: { queue: 'billing' } },
  { words: '--concurrency-key other', sets: { concurrencyKey: 'other' } },
]

export const redriveEdits: readonly Edit[] = [
  ...policyEdits,
  { words: '--to-queue billing', sets: { queue: 'billing' } },
  { words: '--label seen=yes', sets: { labels: { seen: 'yes' } } },
]
