// Draws the mix of client calls for a simulation from its seed. Each run uses only some kinds of
// call, so that one kind cannot always mask the bugs of another. workload/ makes the calls.

import type { Prng } from '#base/prng'

/** One turn of a client does one of these. */
export const workKinds = [
  'create',
  'batchCreate',
  'read',
  'staleRead',
  'list',
  'count',
  'update',
  'updateByEtag',
  'reschedule',
  'run',
  'cancel',
  'batchCancel',
  'delete',
  'retry',
  'redrive',
  'dedupe',
  'repeat',
  'reuse',
  'queue',
  'key',
  'bulk',
  'schedule',
] as const

export type WorkKind = (typeof workKinds)[number]

export interface WorkPlan {
  /** The relative frequency of each kind of call that this run uses. */
  readonly weights: readonly (readonly [kind: WorkKind, weight: number])[]
  /** The choices for a task's maximum attempts. Low values produce dead letters. */
  readonly attempts: readonly number[]
  /** One in this many tasks has callbacks. With 0, none has. */
  readonly callbacksOneIn: number
  /** The limit on the tasks of all clients together. */
  readonly tasksMax: number
  /** The exclusive upper bound on a batch's size. */
  readonly batchMax: number
}

const always: readonly (readonly [WorkKind, number])[] = [
  ['create', 12],
  ['read', 4],
]

export function drawWork(prng: Prng): WorkPlan {
  const share = prng.pick([3, 5, 8])
  const others = workKinds.filter((kind) => !always.some(([other]) => other === kind))
  const drawn = others.filter(() => prng.range(0, 10) < share)
  const weights = drawn.map((kind) => [kind, prng.pick([1, 1, 2, 4])] as const)
  return {
    weights: [...always, ...weights],
    attempts: prng.pick([[30], [30, 30, 1], [30, 2, 1]]),
    callbacksOneIn: prng.pick([0, 0, 2, 5]),
    tasksMax: 400,
    batchMax: 6,
  }
}

export function pickWork(prng: Prng, { weights }: WorkPlan): WorkKind {
  const sum = weights.reduce((total, [, weight]) => total + weight, 0)
  let at = prng.range(0, sum)
  for (const [kind, weight] of weights) {
    if (at < weight) return kind
    at -= weight
  }
  return 'read'
}

export const bulkOperations = ['cancel', 'delete', 'run', 'relabel', 'redrive'] as const

/** Every call of the workload, by the name under which its answers are counted. */
export const workCalls: readonly string[] = [
  ...workKinds.filter((kind) => !['queue', 'key', 'bulk', 'schedule'].includes(kind)),
  ...['create', 'pause', 'resume', 'purge', 'delete'].map((verb) => `${verb}Queue`),
  ...['pause', 'resume'].map((verb) => `${verb}Key`),
  ...bulkOperations.map((kind) => `bulk ${kind}`),
  ...['create', 'update', 'pause', 'resume', 'trigger', 'backfill', 'read', 'delete'].map(
    (verb) => `${verb}Schedule`,
  ),
]

export function describeWork({ weights, callbacksOneIn }: WorkPlan): string {
  const kinds = weights.map(([kind, weight]) => (weight === 1 ? kind : `${kind}×${weight}`))
  const callbacks = callbacksOneIn > 0 ? `; callbacks for one task in ${callbacksOneIn}` : ''
  return `${kinds.join(', ')}${callbacks}`
}
