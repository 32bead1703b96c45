// Sample records and commands with the fields for workers, fairness and ordering. golden.test.ts
// checks that their encoded bytes never change.

import {
  type AttemptRecord,
  type AttemptResult,
  type Command,
  type DueRow,
  type Lease,
  plainDefinition,
  plainTask,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'

const workerSession = 2 ** 52 + 9

/** Builds commands that create tasks with a worker's handler, a fairness key or an ordering key. */
export function pulledTasks(
  definition: TaskDefinition,
): Extract<Command, { type: 'CreateTask' }>[] {
  const extra = { ...plainDefinition, basicSpec: Buffer.alloc(0) }
  const failed = { state: 'FAILED', ms: 1_209_600_000 } as const
  return [
    { ...extra, concurrencyKey: 'tenant 7', handler: 'mail.send' },
    { ...extra, retentions: [failed], handler: '' },
    { ...extra, handler: 'mail.send' },
    { ...extra, fairness: { key: 'tenant 7', weight: 5 } },
    { ...extra, concurrencyKey: 'k', handler: '', fairness: { key: 'tenant 7', weight: 1 } },
    { ...extra, orderingKey: 'account 7' },
  ].map((more) => ({
    type: 'CreateTask',
    key: 'default/a',
    requestHash: 0,
    definition: { ...definition, extra: more },
  }))
}

/** The timer of a task with a fairness key. */
const sharedDue: DueRow = {
  dueMs: 1,
  number: 2,
  kind: 'FIRE',
  priority: 9,
  key: 'default/a',
  extra: { queue: 'mail', fairnessKey: 'tenant 7', weight: 5 },
}

/** The timer of a retrying task that blocks others with its ordering key. */
const orderedDue: DueRow = {
  dueMs: 9,
  number: 2,
  kind: 'FIRE',
  priority: 9,
  key: 'default/a',
  extra: {
    queue: 'mail',
    fairnessKey: '',
    weight: 1,
    turn: { orderingKey: 'default/mail\naccount 7', atMs: 1, isBetween: true },
  },
}

export const dueRowsWithExtra = [
  ['shared', sharedDue],
  ['ordered', orderedDue],
] as const

export const workerGrant: Extract<Command, { type: 'GrantLeases' }> = {
  type: 'GrantLeases',
  sessionId: workerSession,
  start: false,
  keys: ['n/a'],
  worker: 'w-1',
}

export const touched: Extract<Command, { type: 'TouchLeases' }> = {
  type: 'TouchLeases',
  sessionId: workerSession,
  items: [
    { task: 12, token: 345, started: true },
    { task: 13, token: 346, started: false, progress: 'half' },
  ],
}

export function workerLeases(lease: Lease | undefined): Lease[] {
  if (lease === undefined) return []
  const held = { ...lease, worker: 'w-1' }
  const expiresAtMs = 1_800_000_015_360
  return [
    held,
    { ...held, startedAtMs: 1_800_000_000_360, progress: 'half' },
    // `expiresAtMs` occurs only in responses between nodes.
    { ...held, expiresAtMs },
    { ...held, overrun: 'BEGUN' },
    { ...held, overrun: 'BEGUN', overrunPeriod: 6 },
  ]
}

/** Builds records of tasks that a worker has released, snoozed or completed late. */
export function buildWorkerTasks(task: TaskRecord): TaskRecord[] {
  const [attempt] = task.attempts as [AttemptRecord]
  const attempts = [{ ...attempt, worker: 'w-1' }]
  const outcomes = ['NOT_SENT', 'SNOOZED'] as const
  const agesFromMs = 1_800_000_600_000
  return [
    ...outcomes.map((outcome) => {
      return { ...task, attempts, extra: { ...plainTask, released: { token: 345, outcome } } }
    }),
    { ...task, extra: { ...plainTask, agesFromMs } },
    { ...task, attempts: [{ ...attempt, lateSuccessAtMs: 1_800_000_700_000 }] },
  ]
}

/** Builds the results of a receiver that will report later, of snoozes, and of a late success. */
export function buildDeferredResults(
  result: Omit<AttemptResult, 'outcome'>,
): Extract<Command, { type: 'CompleteAttempts' }>[] {
  const accepted = { ...result, outcome: 'ACCEPTED', backoffMs: 3_600_000 } as const
  const snoozed = { ...result, outcome: 'SNOOZED', backoffMs: 7_000, resetsAttempts: true } as const
  const { resetsAttempts: _, ...plainSnooze } = snoozed
  const results = [
    { ...plainSnooze, agesAnew: true },
    { ...snoozed, agesAnew: true },
  ]
  return [
    { type: 'CompleteAttempts', sessionId: 0, results: [accepted] },
    { type: 'CompleteAttempts', sessionId: workerSession, results: [snoozed] },
    { type: 'CompleteAttempts', sessionId: workerSession, results },
    {
      type: 'CompleteAttempts',
      sessionId: 7,
      results: [{ ...result, outcome: 'SUCCEEDED', key: 'n/a' }],
    },
    {
      type: 'CompleteAttempts',
      sessionId: workerSession,
      results: [{ ...result, outcome: 'BROKEN_OFF', isInterrupted: true, isLeaseLost: true }],
    },
  ]
}

export function buildStoppingTask(task: TaskRecord): TaskRecord {
  const snoozed = { attempt: 2, token: 3, output: { done: 4, total: 5, log: [] } }
  const lease = task.lease && { ...task.lease, isStopping: true }
  return { ...task, lease, extra: { ...plainTask, snoozed } }
}

export const stopping: typeof touched = {
  ...touched,
  items: [{ task: 12, token: 345, started: false, isStopping: true }],
}

export const timedOut: typeof touched = {
  ...touched,
  items: [{ task: 12, token: 345, started: false, hasTimedOut: true }],
}

export const overrunning: typeof touched = {
  ...touched,
  items: [{ task: 12, token: 345, started: false, overrunPeriod: 6 }],
}
