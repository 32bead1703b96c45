// Micro benchmarks for the CPU time that one replica spends on each step of a task's life: it is
// created, falls due, is leased, completes and is flushed. They use the real state machine, codecs
// and LevelDB. Log entries are fed in directly, without Raft, and no task is really executed.

import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import { systemClock } from '#base/clock'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { latestStateFormat } from '#engine/shard/codec/record-codec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { EntryCoder } from '#engine/shard/entry-coder'
import { ShardReplica } from '#engine/shard/replica'
import type { Command } from '#machine'
import type { Entry, Membership, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import { openStateStore, type StateStore } from '#storage'
import type { Figure } from './distribution.ts'
import type { MicroBench } from './micro.ts'
import { definitionDue, buildTaskKey } from './sample-tasks.ts'

const tasksDefault = 60_000
const perEntry = 250
const sessionId = 1
const term = 1 as Term
const group = 1 as RaftGroupId

export const lifeBench: MicroBench = {
  name: 'life',
  summary: 'stored tasks fall due, are granted and completed; one replica of one shard',
  run,
}

/** The numbers of far-future tasks to test with, as multiples of the number of measured tasks. */
const pendingFactors = [0, 0.5, 5, 50]
const cycleAmongPending = 20_000
const monthMs = 30 * 86_400_000

export const pendingBench: MicroBench = {
  name: 'pending',
  summary: 'the life of tasks among more and more that wait for another day',
  run: async (parent, count = cycleAmongPending) => {
    await measureLifecycle(parent, { count, leads: true }) // Warm-up.
    const figures: Figure[] = []
    for (const pending of pendingFactors.map((factor) => Math.round(factor * count))) {
      const steps = await measureLifecycle(parent, { count, leads: true, pending })
      const { value = Number.NaN } = steps.find(({ name }) => name === 'leader: all steps') ?? {}
      figures.push({ name: `among ${pending}`, value, unit: 'µs/task' })
    }
    return figures
  },
}

export const scatteredBench: MicroBench = {
  name: 'scattered',
  summary: 'the same life up to the removal of the record, with due times in no order',
  run: async (parent, tasks = tasksDefault) => {
    await measureLifecycle(parent, {
      count: Math.min(tasks, 10_000),
      leads: true,
      isScattered: true,
    }) // Warm-up.
    return await measureLifecycle(parent, { count: tasks, leads: true, isScattered: true })
  },
}

/** The length of the period over which scattered due times are spread. */
const spreadMs = 25_000

class DrivenReplica {
  readonly replica: ShardReplica
  private applied: SnapshotMeta
  private index = 0
  private resume: () => void = () => {}

  /**
   * Encodes the entries. A follower gets a separate encoder, whose time is still included in the
   * result.
   */
  private readonly proposer: EntryCoder

  constructor(replica: ShardReplica, leads: boolean) {
    this.replica = replica
    this.proposer = leads ? replica.entries : new EntryCoder(() => true)
    this.applied = { index: 0 as LogIndex, term, membership: singleVoter }
    const handle = {
      appliedMeta: () => this.applied,
      flushed: () => {},
      isLeader: leads,
    } as Partial<RaftGroupHandle> as RaftGroupHandle
    replica.bind(handle, () => {})
    replica.attach(() => this.resume())
  }

  /** Encodes the commands as a log entry, and applies it to the replica. */
  async entry(commands: readonly Command[], atMs: number): Promise<number> {
    this.index += 1
    const index = this.index as LogIndex
    const payload = this.proposer.encode(atMs, commands.map(commandToFields))
    const results: unknown[] = []
    const entry: Entry = { index, term, kind: 'command', payload }
    while (this.replica.apply([entry], results) === 0) {
      // The replica must load timers from disk before it can apply this entry.
      await new Promise<void>((resolve) => {
        this.resume = resolve
      })
    }
    this.applied = { ...this.applied, index }
    return index
  }
}

const singleVoter: Membership = {
  voters: [1],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
} as unknown as Membership

async function open(store: StateStore, leads: boolean): Promise<DrivenReplica> {
  const onFatal = (error: unknown): never => {
    throw error
  }
  const options = { group, store, clock: systemClock, bootstrap: singleVoter, onFatal }
  return new DrivenReplica(
    await ShardReplica.open({ ...options, stateFormat: () => latestStateFormat }),
    leads,
  )
}

async function run(parent: string, tasks = tasksDefault): Promise<Figure[]> {
  // The first two runs only warm up the code.
  for (const leads of [true, false])
    await measureLifecycle(parent, { count: Math.min(tasks, 10_000), leads })
  const led = await measureLifecycle(parent, { count: tasks, leads: true })
  return [...led, ...(await measureLifecycle(parent, { count: tasks, leads: false }))]
}

interface Cycle {
  readonly count: number
  readonly leads: boolean
  /** The number of additional tasks that are due far in the future. */
  readonly pending?: number
  /**
   * Scatters the due times. This is the worst case for the pages of an index, because neighbouring
   * tasks never fall due, finish or are deleted together.
   */
  readonly isScattered?: boolean
}

async function measureLifecycle(parent: string, cycle: Cycle): Promise<Figure[]> {
  const directory = mkdtempSync(join(parent, 'schedd-life-'))
  const store = await openStateStore(directory)
  const spent = new CpuAccount()
  const dueMs = Date.now() + 30_000
  try {
    const fed = await open(store, cycle.leads)
    const nowMs = Date.now()
    await fed.entry([advance(nowMs)], nowMs)
    await fed.entry([{ type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 600_000 }], nowMs)
    const { count, pending = 0 } = cycle
    const others = { firstNumber: count, count: pending, dueMs: dueMs + monthMs }
    await create(fed, { ...others, spent: new CpuAccount() })
    await create(fed, { ...cycle, firstNumber: 0, dueMs, spent })
    await spent.on('fall due', async () => {
      await fed.entry([advance(dueMs)], dueMs)
      if (cycle.leads) fed.replica.machine.collectDue(cycle.count)
    })
    await finish(fed, { ...cycle, dueMs, spent })
    if (cycle.isScattered === true) await remove(fed, dueMs, spent)
    await fed.replica.stop()
    return spent.figures(cycle)
  } finally {
    await store.close()
    rmSync(directory, { recursive: true, force: true })
  }
}

type Part = Cycle & { readonly dueMs: number; readonly spent: CpuAccount }

interface Created extends Omit<Part, 'leads'> {
  readonly firstNumber: number
}

async function create(fed: DrivenReplica, created: Created): Promise<void> {
  const { firstNumber, count, dueMs, spent, isScattered = false } = created
  const nowMs = Date.now()
  const spec = encodeSpec({
    target: { webhook: { url: 'http://127.0.0.1:9000/hook', method: 1, headers: {} } },
    payload: new Uint8Array(100).fill(7),
    contentType: 'application/json',
    labels: {},
    metadata: {},
  })
  for (let from = firstNumber; from < firstNumber + count; from += perEntry) {
    const commands = Array.from({ length: perEntry }, (_, i): Command => {
      const earlierMs = isScattered ? ((from + i) * 7_919) % spreadMs : 0
      const definition = { ...definitionDue(dueMs - earlierMs), spec }
      return {
        type: 'CreateTask',
        key: buildTaskKey(from + i),
        definition,
        requestHash: from + i + 1,
      }
    })
    await spent.on('create', () => fed.entry(commands, nowMs))
    await flushSome(fed, 'create: flush', spent)
  }
  await fed.replica.waitUntilFlushed()
}

async function finish(fed: DrivenReplica, { count, leads, dueMs, spent }: Part): Promise<void> {
  const { machine } = fed.replica
  for (let from = 0; from < count; from += perEntry) {
    let keys = Array.from({ length: perEntry }, (_, i) => buildTaskKey(from + i))
    if (leads) {
      const taken = await spent.on('take', () => machine.takeReady(perEntry))
      keys = taken.map(({ key }) => key)
    }
    const grant: Command = { type: 'GrantLeases', sessionId, start: true, keys }
    const token = await spent.on('grant', () => fed.entry([grant], dueMs))
    const results = machine.leasesOf(sessionId).map(({ number }) => ({
      ...({ task: number, token, outcome: 'SUCCEEDED', status: 200, error: '' } as const),
      response: new Uint8Array(2),
      retryAfterMs: 0,
      jitter: 1,
      startedAtMs: dueMs,
      endedAtMs: dueMs + 3,
    }))
    const done: Command = { type: 'CompleteAttempts', sessionId, results }
    await spent.on('complete', () => fed.entry([done], dueMs + 3 + from / perEntry))
    await flushSome(fed, 'flush', spent)
  }
  await spent.on('flush', () => fed.replica.waitUntilFlushed())
  if (machine.leaseCount !== 0) throw new Error('a lease is left')
}

/** Advances the clock past the retention period, until all tasks have been deleted. */
async function remove(fed: DrivenReplica, dueMs: number, spent: CpuAccount): Promise<void> {
  const laterMs = dueMs + monthMs
  while (fed.replica.machine.taskCount > 0) {
    await spent.on('remove', () => fed.entry([advance(laterMs)], laterMs))
    await spent.on('remove: flush', () => fed.replica.waitUntilFlushed())
  }
}

async function flushSome(
  { replica }: DrivenReplica,
  step: string,
  spent: CpuAccount,
): Promise<void> {
  if (replica.machine.dirtyCount >= 1_000) await spent.on(step, () => replica.flush())
}

function advance(clockMs: number): Command {
  return { type: 'AdvanceClock', clockMs, sparesSessions: false }
}

/**
 * Accumulates CPU time by step. Other load on the machine distorts CPU time less than elapsed time.
 */
class CpuAccount {
  private readonly us = new Map<string, number>()
  private othersUs = 0

  async on<T>(step: string, work: () => T | Promise<T>): Promise<T> {
    // Read the process's usage first, because only that call brings the thread's counter up to
    // date.
    const wholeBefore = process.cpuUsage()
    const before = process.threadCpuUsage()
    const result = await work()
    const whole = process.cpuUsage(wholeBefore)
    const main = process.threadCpuUsage(before)
    const us = main.user + main.system
    this.us.set(step, (this.us.get(step) ?? 0) + us)
    this.othersUs += whole.user + whole.system - us
    return result
  }

  figures({ count, leads }: Cycle): Figure[] {
    const all = [...this.us.values()].reduce((sum, us) => sum + us, 0)
    const rows = [...this.us, ['all steps', all], ['other threads', this.othersUs]] as const
    return rows.map(([name, us]) => ({
      name: `${leads ? 'leader' : 'follower'}: ${name}`,
      value: us / count,
      unit: 'µs/task',
    }))
  }
}
