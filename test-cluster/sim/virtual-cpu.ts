// The main thread of a simulated machine, for runs in which computing takes time. Code still runs
// in an instant, but each piece of work is charged from a table. The machine's clocks then run
// ahead by that much, its output leaves that much later, and its input waits in a queue.
// Other threads are free, as on a machine with enough cores. Full garbage collections are left out.

import type { Executor } from '#engine/delivery/attempt'
import type { RunningShard } from '#engine/node/replicas/lease-upkeep'
import type { ShardReplica } from '#engine/shard/replica'
import type { LogStore } from '#raft/host/ports'
import type { StateStore } from '#storage'
import type { EventQueue } from './event-queue.ts'

/**
 * The main thread's microseconds for each piece of work, including its share of minor garbage
 * collections. They are rounded from a profile of the `midnight` benchmark on one node. The
 * costs of messages, creations, removals, passes and permits are estimates.
 */
export const cpuCosts = {
  /** Any callback of the event loop. */
  event: 10,
  /** Sending or receiving one message between nodes. */
  message: 50,
  /** One API call, and each task or schedule in it. */
  call: 500,
  callItem: 25,
  /** One write of the log, for all Raft groups together. */
  logWrite: 250,
  /** A leader pays for an entry twice, because it also plans and encodes it. */
  entry: 80,
  /** One shard's pass, whether or not it plans an entry. */
  pass: 20,
  /** Building and answering a report to a coordinator, and each line in it. */
  permitReport: 60,
  permitLine: 20,
  /** Putting a task into its line, and taking it out again. */
  lineWait: 50,
  /** Every replica pays these when it applies an entry. */
  creation: 15,
  start: 12,
  result: 12,
  removal: 10,
  /** Choosing a task and handing it to the executor or a worker, and taking its result. */
  send: 40,
  receive: 20,
  /** Reading and decoding a row, and encoding one. */
  rowRead: 15,
  rowWrite: 10,
} as const

export class VirtualCpu {
  /** All costs are multiplied by this. A slower machine is saturated by fewer tasks. */
  slowdown: number
  /** The sum of all charges. */
  busyMs = 0
  readonly #queue: EventQueue
  readonly #input: (() => void)[] = []
  readonly #watched = new WeakSet<ShardReplica>()
  #busyUntilMs = 0

  constructor(queue: EventQueue, slowdown: number) {
    this.#queue = queue
    this.slowdown = slowdown
  }

  /** The time until the thread has done the work that was charged so far. */
  get aheadMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#queue.nowMs)
  }

  charge(work: keyof typeof cpuCosts, count = 1): void {
    const ms = (cpuCosts[work] * count * this.slowdown) / 1_000
    this.#busyUntilMs = Math.max(this.#busyUntilMs, this.#queue.nowMs) + ms
    this.busyMs += ms
  }

  /** Runs `act` once the thread has handled all earlier input. */
  run(act: () => void): void {
    if (this.#input.push(act) === 1) this.#runNext()
  }

  readonly #runNext = (): void => {
    // The promises that the last event resolved may have added charges since it returned.
    const act = this.aheadMs > 0 ? undefined : this.#input.shift()
    if (act !== undefined) this.charge('event')
    if (this.#input.length > 0) this.#queue.at(this.#busyUntilMs, this.#runNext)
    act?.()
  }

  /** Returns a function that gives the utilization since its previous call. */
  watchUtilization(): () => number {
    const read = () => ({ atMs: this.#queue.nowMs + this.aheadMs, busyMs: this.busyMs })
    let last = read()
    return () => {
      const before = last
      last = read()
      return (last.busyMs - before.busyMs) / (last.atMs - before.atMs || 1)
    }
  }

  /** Workers' reports travel on a stream in production, which costs far less than a call. */
  chargeCall(request: { tasks?: unknown[]; schedules?: unknown[]; report?: unknown }): void {
    this.charge(request.report === undefined ? 'call' : 'message')
    this.charge('callItem', (request.tasks ?? request.schedules)?.length ?? 1)
  }

  chargeForShard({ local: { replica }, limits }: RunningShard): void {
    if (this.#watched.has(replica)) return
    this.#watched.add(replica)
    this.#chargeForEntries(replica)
    // A shard whose entry is still in flight skips its pass, and does not get this far.
    limits.begin = this.#charging('pass', limits.begin.bind(limits))
    limits.waiting.park = this.#charging('lineWait', limits.waiting.park.bind(limits.waiting))
    const answerReport = this.#charging('permitReport', limits.answerReport.bind(limits))
    limits.answerReport = (report) => {
      this.charge('permitLine', report.lines.length)
      return answerReport(report)
    }
  }

  #chargeForEntries(replica: ShardReplica): void {
    let { taskCount } = replica.machine
    replica.listen({
      applied: ({ term }, { queues }) => {
        const isLeader = term === replica.ledTerm
        this.charge('entry', isLeader ? 2 : 1)
        for (const { createdCount, starts, durationsMs } of queues.values()) {
          const startCount = starts.reduce((sum, { count }) => sum + count, 0)
          this.charge('creation', createdCount)
          this.charge('start', startCount)
          if (isLeader) this.charge('send', startCount)
          this.charge('result', durationsMs.length)
          taskCount += createdCount
        }
        this.charge('removal', Math.max(0, taskCount - replica.machine.taskCount))
        taskCount = replica.machine.taskCount
      },
    })
  }

  chargeForRows(store: StateStore): void {
    store.get = this.#charging('rowRead', store.get.bind(store))
    const createBatch = store.batch.bind(store)
    store.batch = () => {
      const batch = createBatch()
      batch.put = this.#charging('rowWrite', batch.put.bind(batch))
      batch.del = this.#charging('rowWrite', batch.del.bind(batch))
      return batch
    }
  }

  chargeForLog(log: LogStore): void {
    log.write = this.#charging('logWrite', log.write.bind(log))
  }

  chargeForResults(executor: Executor): void {
    const start = executor.start.bind(executor)
    executor.start = (attempt, done) => start(attempt, this.#charging('receive', done))
  }

  #charging<A extends unknown[], R>(work: keyof typeof cpuCosts, act: (...args: A) => R) {
    return (...args: A): R => {
      this.charge(work)
      return act(...args)
    }
  }
}
