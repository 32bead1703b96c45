// A simulated client. It makes one random API call after another, as drawn from the seed, and
// records the responses. The calls themselves are in workload/.

import type { Prng } from '#base/prng'
import { pickWork, type WorkKind } from './plan-work.ts'
import { Bulk } from './workload/bulk.ts'
import { Dedupe } from './workload/dedupe.ts'
import { Holds } from './workload/holds.ts'
import { Reads } from './workload/reads.ts'
import { type ClientContext, RecordingClient } from './workload/recording-client.ts'
import { Schedules } from './workload/schedules.ts'
import { TaskBook } from './workload/task-book.ts'
import { TaskWrites } from './workload/task-writes.ts'

export type { ClientContext } from './workload/recording-client.ts'

/** When a client finishes, it reads back up to this many of its tasks. */
const lastLooksMax = 30

export class Client {
  private readonly api: RecordingClient
  private readonly book: TaskBook
  private readonly reads: Reads
  private readonly holds: Holds
  private readonly schedules: Schedules
  private readonly turns: Readonly<Record<WorkKind, () => Promise<void>>>
  isDone = false

  constructor(sim: ClientContext, number: number, prng: Prng) {
    this.api = new RecordingClient(sim, number, prng)
    this.book = new TaskBook(this.api)
    this.reads = new Reads(this.api)
    this.holds = new Holds(this.book)
    this.schedules = new Schedules(this.api)
    const writes = new TaskWrites(this.book)
    const dedupe = new Dedupe(this.book)
    const bulk = new Bulk(this.book)
    this.turns = {
      create: () => writes.create(),
      batchCreate: () => writes.batchCreate(),
      read: () => this.reads.get({ isStale: false }),
      staleRead: () => this.reads.get({ isStale: true }),
      list: () => this.reads.list(),
      count: () => this.reads.count(),
      update: () => writes.update({ byEtag: false }),
      updateByEtag: () => writes.update({ byEtag: true }),
      reschedule: () => writes.reschedule(),
      run: () => writes.run(),
      cancel: () => writes.cancel(),
      batchCancel: () => writes.batchCancel(),
      delete: () => writes.remove(),
      retry: () => writes.retry(),
      redrive: () => writes.redrive(),
      dedupe: () => dedupe.act(),
      repeat: () => writes.repeat(),
      reuse: () => writes.reuse(),
      queue: () => this.holds.actOnQueue(),
      key: () => this.holds.actOnKey(),
      bulk: () => bulk.act(),
      schedule: () => this.schedules.act(),
    }
  }

  async run(isOver: () => boolean): Promise<void> {
    const { sim, prng, number } = this.api
    const { work, clients, thinkMs, schedules } = sim.plan
    const usesQueues = work.weights.some(([kind]) => kind === 'queue' || kind === 'key')
    if (usesQueues) await this.holds.make()
    if (number === 1) for (let i = 0; i < schedules; i += 1) await this.schedules.create()
    while (!isOver()) {
      const isFull = this.book.own.length >= work.tasksMax / clients
      const kind = pickWork(prng, work)
      await this.turns[isFull && kind.endsWith('reate') ? 'read' : kind]()
      await sim.pause((thinkMs * prng.range(20, 200)) / 100)
    }
    await this.holds.end()
    await this.schedules.end()
    for (const story of this.book.own.slice(-lastLooksMax)) {
      await this.reads.read(story, { isStale: false })
    }
    this.isDone = true
  }
}
