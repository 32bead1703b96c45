// Counts a shard's due tasks by queue. Becoming READY costs no write, so no stored counter exists.
// Beyond `keysMax` due tasks it reads a sample, and the numbers are estimates.

import { type Clock, nextTurn, pause } from '#base/clock'
import { joinKey, type Machine, siblingKey, type TaskRecord } from '#machine'

export const tallyLimits = {
  /** The maximum number of due tasks that one count reads. */
  keysMax: 500,
  /**
   * The number of tasks read per turn of the event loop. Each may need a read of the state store.
   */
  sliceMax: 50,
  /** The pause between two slices of a large count. */
  sliceRestMs: 10,
  /** The result of a count that read more tasks than this is cached. */
  freshMax: 100,
  /**
   * A result is cached for this long per task read, or for `restPerLook` times the duration of the
   * count if that is longer. This keeps monitoring cheap during a burst.
   */
  ageMsPerKey: 10,
  restPerLook: 10,
} as const

export interface DueOfQueue {
  /** The number of first attempts that are due. */
  pending: number
  /** The number of retries that are due. */
  retrying: number
  /** When the oldest of these tasks became due, or Infinity if there is none. */
  oldestMs: number
}

const nothingDue: DueOfQueue = { pending: 0, retrying: 0, oldestMs: Number.POSITIVE_INFINITY }

interface CachedCount {
  /** When the cached result expires. */
  untilMs: number
  readonly machine: Machine
  readonly found: Promise<ReadonlyMap<string, DueOfQueue>>
}

export class DueTally {
  private readonly clock: Clock
  private readonly machine: () => Machine
  private last: CachedCount | undefined

  constructor(machine: () => Machine, clock: Clock) {
    this.machine = machine
    this.clock = clock
  }

  async countQueue(namespace: string, queue: string): Promise<DueOfQueue> {
    const found = await this.countByQueue()
    return found.get(joinKey(namespace, queue)) ?? nothingDue
  }

  /** Returns the counts of due tasks, keyed by `namespace/queue`. */
  async countByQueue(): Promise<ReadonlyMap<string, DueOfQueue>> {
    const machine = this.machine()
    const nowMs = this.clock.monotonicMs()
    const { last } = this
    const isFresh = last?.machine === machine && nowMs < last.untilMs
    if (isFresh) return await last.found
    const sample = machine.dueSample(tallyLimits.keysMax)
    const found = this.count(machine, [
      { keys: sample.free, all: sample.freeCount },
      { keys: sample.held, all: sample.heldCount },
    ])
    const readCount = sample.free.length + sample.held.length
    if (readCount <= tallyLimits.freshMax) {
      this.last = undefined
      return await found
    }
    const look: CachedCount = { untilMs: Number.POSITIVE_INFINITY, machine, found }
    this.last = look
    await found
    const tookMs = this.clock.monotonicMs() - nowMs
    const { ageMsPerKey, restPerLook } = tallyLimits
    const restMs = Math.max(readCount * ageMsPerKey, tookMs * restPerLook)
    look.untilMs = this.clock.monotonicMs() + restMs
    return await found
  }

  private async count(
    machine: Machine,
    parts: readonly { readonly keys: readonly string[]; readonly all: number }[],
  ): Promise<ReadonlyMap<string, DueOfQueue>> {
    const found = new Map<string, DueOfQueue>()
    let readCount = 0
    for (const { keys, all } of parts) {
      const weight = keys.length === 0 ? 1 : all / keys.length
      for (const key of keys) {
        readCount += 1
        if (readCount % tallyLimits.sliceMax === 0) await this.yieldBetweenSlices(readCount)
        const task = machine.readTask(key)
        if (task !== undefined && machine.stateOf(task) === 'READY') add(found, task, weight)
      }
    }
    for (const due of found.values()) {
      due.pending = Math.round(due.pending)
      due.retrying = Math.round(due.retrying)
    }
    return found
  }

  /**
   * Yields between two slices. A large count pauses, because it means that a burst needs the CPU.
   */
  private async yieldBetweenSlices(readCount: number): Promise<void> {
    if (readCount > tallyLimits.freshMax) await pause(this.clock, tallyLimits.sliceRestMs)
    else await nextTurn(this.clock)
  }
}

function add(found: Map<string, DueOfQueue>, task: TaskRecord, weight: number): void {
  const queue = siblingKey(task.key, task.definition.queue)
  let due = found.get(queue)
  if (due === undefined) found.set(queue, (due = { ...nothingDue }))
  if (task.state === 'PENDING') due.pending += weight
  else due.retrying += weight
  due.oldestMs = Math.min(due.oldestMs, task.nextAttemptAtMs)
}
