// Draws the cluster, queues, workers, tasks and incidents of one seed of the queue model. Each seed
// leaves out most features, because a simple setup lets the model demand more. All times count
// from the moment at which the queues are ready.

import { createPrng, type Prng } from '#base/prng'

/** As in the API, a rate or concurrency of 0 means no limit. */
export type Limit = Readonly<Record<'rate' | 'burst' | 'concurrency', number>>
export type Setup = ReturnType<typeof drawSetup>
export type WorkerSetup = Setup['workers'][number]
export type Incident = Setup['incidents'][number]
export type TaskSetup = ReturnType<typeof listTasks>[number]

/** The ids of the model's own tasks begin with this. */
export const batchPrefix = 'b'
export const noLimit: Limit = { rate: 0, burst: 0, concurrency: 0 }

export function drawSetup(seed: number) {
  const prng = createPrng(seed)
  const oneIn = (count: number): boolean => prng.range(0, count) === 0
  const [shards, nodes] = [prng.pick([1, 1, 16, 16, 16, 64]), prng.pick([1, 3])]
  const [hasLimits, hasPriorities, hasKeys] = [oneIn(2), oneIn(2), oneIn(2)]
  const [hasWebhooks, hasKills, isSerial] = [oneIn(2), oneIn(4), oneIn(4)]
  const lengthMs = shards < 64 && oneIn(10) ? 150_000 : hasKills ? 30_000 : 15_000
  const limitOneIn = (count: number): Limit =>
    hasLimits && oneIn(count) ? drawLimit(prng) : noLimit
  const queueIds = ['q0', 'q1', 'q2'].slice(0, prng.pick([1, 1, 2, 3]))
  const queues = queueIds.map((id) => ({
    id,
    agingMs: prng.pick([2_000, 60_000, 86_400_000]),
    limit: limitOneIn(2),
    keyLimit: hasKeys ? limitOneIn(2) : noLimit,
  }))
  const workers = Array.from({ length: isSerial ? 1 : prng.range(1, 5) }, (_, at) => ({
    id: `w${at}`,
    polls: oneIn(2),
    node: prng.range(1, nodes + 1),
    slots: isSerial ? 1 : prng.pick([1, 2, 4, 16]),
    queues: at > 0 && oneIn(2) ? [prng.pick(queueIds)] : queueIds,
    handlers: at > 0 && oneIn(2) ? [prng.pick(['a', 'b'])] : ['a', 'b'],
    fromMs: prng.pick([0, 1_000, 3_000]),
  }))
  const targets = [
    'a',
    'a',
    'a',
    'b',
    'b',
    'unserved',
    ...(hasWebhooks ? ['bank', 'bank', 'bank', 'shop'] : []),
  ]
  const batches = Array.from({ length: prng.range(3, 8) }, (_, at) => {
    const isBacklog = at === 0 || oneIn(2)
    const runMs = prng.pick([1, 20, 20, 100, 100, 300, 2_000, isSerial ? 50 : 0.8 * lengthMs])
    const isCrowd = at === 0 && hasKeys && oneIn(6)
    return {
      id: `${batchPrefix}${at}`,
      count: runMs > 300 ? 2 : isCrowd ? 600 : prng.pick([5, 30, 60, 120]),
      queue: prng.pick(queueIds),
      /** This is a worker's handler, or one of the hosts `bank` and `shop`. */
      target: prng.pick(targets),
      priority: hasPriorities ? prng.pick([0, 0, 1, 5, 9]) : 0,
      keyCount: isCrowd ? 300 : hasKeys ? prng.pick([0, 1, 2, 3, 5, 40]) : 0,
      runMs,
      dueMs: isBacklog
        ? -prng.pick([1_000, 600_000, 10_800_000])
        : prng.range(1_000, 0.7 * lengthMs),
      gapMs: isBacklog ? 1 : prng.pick([0, 3, 30]),
      isCreatedAhead: isBacklog || oneIn(2),
    }
  })
  const types = ['pause', 'update', 'cancel', 'handover', 'handover'] as const
  const incidents = Array.from({ length: prng.pick([0, 2, 4]) + Number(hasKills) }, (_, at) => ({
    type: hasKills && at === 0 ? ('kill' as const) : prng.pick(types.slice(0, nodes === 1 ? 3 : 5)),
    atMs: prng.range(500, 10_000),
    forMs: prng.pick([200, 2_000]),
    node: prng.range(1, nodes + 1),
    queue: prng.pick(queueIds),
  })).sort((a, b) => a.atMs - b.atMs)
  const weights = prng.pick([[1], [1, 3], [5, 1, 2]])
  const limits = { bank: limitOneIn(2), namespace: limitOneIn(4) }
  return { seed, shards, nodes, lengthMs, weights, limits, queues, workers, batches, incidents }
}

function drawLimit(prng: Prng): Limit {
  const [rate, concurrency] = [prng.pick([2, 10, 40]), prng.pick([1, 2, 5])]
  const both = { rate, burst: prng.pick([rate, rate / 2]), concurrency }
  return prng.pick([both, { ...both, concurrency: 0 }, { ...noLimit, concurrency }])
}

/** Lists the tasks of all batches, the earliest first. */
export function listTasks({ batches, weights }: Setup) {
  const tasks = batches.flatMap(({ count, keyCount, gapMs, isCreatedAhead, ...batch }) =>
    Array.from({ length: count }, (_, at) => {
      // A key's tasks are adjacent, so that an order by due time alone is not fair by accident.
      const key = Math.floor((at * keyCount) / count)
      const dueMs = batch.dueMs + at * gapMs
      return {
        ...batch,
        id: `${batch.id}-${at}`,
        isWebhook: ['bank', 'shop'].includes(batch.target),
        key: keyCount === 0 ? '' : `k${key}`,
        weight: keyCount === 0 ? 1 : (weights[key % weights.length] ?? 1),
        dueMs,
        createMs: isCreatedAhead ? 0 : dueMs,
      }
    }),
  )
  return tasks.sort((a, b) => a.dueMs - b.dueMs)
}
