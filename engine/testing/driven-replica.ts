// Lets a test drive a shard's replica without Raft. The test supplies the log entries, and chooses
// when the replica crashes, restarts or installs a snapshot. The state machine and LevelDB are
// real. The file also generates random commands from a seed.

import { defined } from '#base/assert'
import type { LogIndex, Term } from '#base/brand'
import type { Prng } from '#base/prng'
import { createPlainSchedule, fireOccurrence } from '#engine/machine/testing/plain-schedule'
import { type BacklogBudget, unlimitedBudget } from '#engine/shard/backlog-budget'
import { commandToFields } from '#engine/shard/codec/command-codec'
import {
  decodeMeta,
  decodeTask,
  encodeMeta,
  encodeTask,
  latestStateFormat,
  type StateFormat,
} from '#engine/shard/codec/record-codec'
import { computeEndTerm, readEndedKey, toHourStartMs } from '#engine/shard/end-index'
import { indexTermOf } from '#engine/shard/index-terms'
import { EntryCoder } from '#engine/shard/entry-coder'
import { asMembership } from '#engine/shard/flusher'
import { ShardReplica } from '#engine/shard/replica'
import { type AttemptResult, type Command, namespaceOf, type TaskDefinition } from '#machine'
import type { Entry } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import { keys, type Row, scanIndex, type StateStore } from '#storage'
import { soloRaftGroup, soloMembership, FrozenClock } from './solo-raft-group.ts'
import { anyDefinition } from './solo-shard.ts'

const term = 1 as Term

export class DrivenReplica {
  readonly store: StateStore
  readonly clock: FrozenClock
  readonly fatal: unknown[] = []
  replica!: ShardReplica
  /** The storage format that the replica writes. In a cluster, the finalized version sets it. */
  stateFormat: StateFormat = latestStateFormat
  isLeader = false
  backlogBudget: BacklogBudget = unlimitedBudget
  /** True while a snapshot is installed. As in the real Raft host, that prevents flushes. */
  private installing = false
  /** Fails `follow` after a fatal error, when the data that it waits for will never be loaded. */
  private failWait: (error: unknown) => void = () => {}
  private crashStore: () => void = () => {}

  private constructor(store: StateStore, clock: FrozenClock) {
    this.store = store
    this.clock = clock
  }

  static async open(store: StateStore, clock: FrozenClock): Promise<DrivenReplica> {
    const driven = new DrivenReplica(store, clock)
    await driven.restart()
    return driven
  }

  /** Simulates a crash and a restart. Everything that was not flushed is lost. */
  async restart(): Promise<void> {
    const { clock } = this
    // Block new writes of the old replica, and wait for those in progress with an empty write.
    this.crashStore()
    await this.store.write(this.store.batch())
    const store = this.createCrashableStore()
    const replica = await ShardReplica.open({
      group: soloRaftGroup,
      store,
      clock,
      bootstrap: soloMembership,
      onFatal: (error) => {
        this.fatal.push(error)
        this.failWait(error)
      },
      stateFormat: () => this.stateFormat,
      backlogBudget: () => this.backlogBudget,
    })
    const handle: Pick<RaftGroupHandle, 'appliedMeta' | 'flushed'> = {
      appliedMeta: () => {
        if (this.installing) return undefined
        const { membership } = replica.durable
        return { index: replica.appliedIndex, term, membership: asMembership(membership) }
      },
      flushed: () => {},
    }
    Object.defineProperty(handle, 'isLeader', { get: () => this.isLeader })
    // The replica uses no other member of its Raft handle.
    replica.bind(handle as RaftGroupHandle, () => {})
    this.replica = replica
  }

  /** Wraps the store for one simulated process. After its crash, new writes never happen. */
  private createCrashableStore(): StateStore {
    let isOver = false
    this.crashStore = () => {
      isOver = true
    }
    return new Proxy(this.store, {
      get(store, name) {
        const value: unknown = Reflect.get(store, name)
        if (typeof value !== 'function') return value
        return name === 'write' && isOver ? () => new Promise(() => {}) : value.bind(store)
      },
    })
  }

  /** Applies the log up to index `until`, and waits whenever the replica pauses to load data. */
  async follow(log: readonly Entry[], until: number = log.length): Promise<unknown[]> {
    const results: unknown[] = []
    const { replica } = this
    while (replica.appliedIndex < until) {
      const { promise: resumed, resolve, reject } = Promise.withResolvers<void>()
      replica.attach(resolve)
      const from = replica.appliedIndex as number
      const taken = replica.apply(log.slice(from, until), results)
      if (from + taken === until) break
      this.failWait = reject
      await resumed
    }
    return results
  }

  /** Starts the load and the flush that a node's background jobs would start now. */
  startBackgroundWork(): void {
    const { replica } = this
    const onError = (error: unknown): void => void this.fatal.push(error)
    replica.loadAhead()?.catch(onError)
    if (replica.flusher.wantsFlush) replica.flusher.flushInBackground().catch(onError)
  }

  async install(from: DrivenReplica): Promise<boolean> {
    const cut = defined(await from.replica.cutSnapshot(), 'nothing is swapped in here')
    const { meta } = cut
    const stream = { meta, term, name: `${meta.index}`, first: 0, chunks: cut.chunks(0) }
    const { staged } = await this.replica.stageSnapshot(stream)
    await cut.close()
    if (!staged) return false
    this.installing = true
    await this.replica.installSnapshot(meta)
    this.installing = false
    return true
  }

  get stateHash(): string {
    const { appliedIndex, stateHashHigh, stateHashLow } = this.replica.machine.meta()
    return `${appliedIndex}: ${stateHashHigh}-${stateHashLow}`
  }

  /** Returns all retained events as JSON strings. */
  async events(): Promise<string[]> {
    const found = await this.replica.events.after({ index: 0, place: 0 }, 1_000_000)
    return found.map((event) => JSON.stringify(event))
  }

  /** Returns the shard's stored rows as text, converted to storage format 1 for comparison. */
  async rows(): Promise<string[]> {
    const rows: string[] = []
    const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
    const text = ({ key, value }: Row): string => `${hex(key)}=${hex(value)}`
    // Event rows depend on when flushes happened, so `events` compares their content instead. The
    // indexes are added below, entry by entry.
    const leftOut = ['events', 'page', 'due', 'dead', 'index']
    for await (const page of this.store.scan(keys.raftGroupRange(soloRaftGroup))) {
      const own = page.filter(({ key }) => !leftOut.includes(keys.parseKey(key)?.type ?? ''))
      rows.push(...own.map(toFirstFormat).map(text))
    }
    const allTimes = { fromMs: 0, untilMs: Number.MAX_SAFE_INTEGER }
    for (const range of [
      keys.dueRange(soloRaftGroup, allTimes),
      keys.allDeadRange(soloRaftGroup),
    ]) {
      for await (const page of scanIndex(this.store, range)) rows.push(...page.map(text))
    }
    for await (const page of scanIndex(this.store, keys.indexEntriesRange(soloRaftGroup))) {
      rows.push(
        ...page.filter((entry) => !isCreationIndexRow(entry) && !isEndIndexRow(entry)).map(text),
      )
    }
    return rows
  }
}

export function isCreationIndexRow({ key, value }: Row): boolean {
  const namespace = namespaceOf(keys.decodeLeaseValue(value))
  return keys.tryParseIndexEntry(key)?.term === indexTermOf.created(namespace)
}

export function isEndIndexRow({ key, value }: Row): boolean {
  const found = keys.tryParseIndexEntry(key)?.term ?? 0
  const [namespace = ''] = readEndedKey(value).split('/')
  return found === computeEndTerm(namespace, toHourStartMs(found))
}

function toFirstFormat({ key, value }: Row): Row {
  const type = keys.parseKey(key)?.type
  if (type === 'task') return { key, value: encodeTask(decodeTask(value)) }
  if (type !== 'meta') return { key, value }
  const { format: _, backfill: __, ...meta } = decodeMeta(value)
  return { key, value: encodeMeta(meta) }
}

/** Appends an entry with these commands to the log. */
export function append(
  log: Entry[],
  commands: readonly Command[],
  atMs = 1_700_000_000_000,
): Entry {
  // Alternate between the two encodings of an entry.
  const coder = new EntryCoder(() => log.length % 2 === 0)
  const entry: Entry = {
    index: (log.length + 1) as LogIndex,
    term,
    kind: 'command',
    payload: coder.encode(atMs, commands.map(commandToFields)),
  }
  log.push(entry)
  return entry
}

// ------------------------------------------------------------------------------- random commands

const session = { sessionId: 5, nodeId: 1, ttlMs: 60_000 }
const keyCount = 30

/** Generates commands that a leader and its clients could propose in the replica's state. */
export function nextCommands(prng: Prng, { replica, clock }: DrivenReplica): Command[] {
  const { machine, due } = replica
  const commands: Command[] = [
    { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
    { type: 'OpenSession', ...session },
  ]
  clock.pass(prng.pick([1, 50, 1_000, 20_000, 200_000]))
  for (let left = prng.range(0, 4); left > 0; left -= 1) commands.push(randomWrite(prng, clock))
  due.collectDue(100)
  const ready = due.takeReady(prng.range(0, 6)).map((task) => task.key)
  for (const key of ready) due.putBackReady(key)
  commands.push({ type: 'GrantLeases', sessionId: 5, start: true, keys: ready })
  const results = machine
    .leasesOf(5)
    .filter(() => prng.chance({ numerator: 1, denominator: 2 }))
    .map((lease) => randomResult(prng, lease))
  commands.push({ type: 'CompleteAttempts', sessionId: 5, results })
  for (const schedule of due.schedules.take(2)) {
    const nominalMs = schedule.nextNominalMs
    due.schedules.putBack(schedule.key)
    commands.push(
      fireOccurrence({
        key: schedule.key,
        expectedVersion: schedule.version,
        nominalMs,
        fireAtMs: nominalMs,
        nextNominalMs: nominalMs + prng.pick([1_000, 300_000]),
      }),
    )
  }
  return commands
}

function randomWrite(prng: Prng, clock: FrozenClock): Command {
  const key = `default/t${prng.range(0, keyCount)}`
  const definition = randomDefinition(prng, clock.wallMs())
  switch (prng.range(0, 8)) {
    case 0:
      return { type: 'CancelTask', key, expectedVersion: 0, requestHash: prng.range(1, 9) }
    case 1:
      return {
        type: 'UpdateTask',
        key,
        expectedVersion: prng.range(1, 4),
        definition,
        requestHash: 0,
      }
    case 2: {
      const nextNominalMs = clock.wallMs() + prng.range(1, 100_000)
      const schedule = { key: `default/s${prng.range(0, 3)}`, spec: Buffer.from('s') }
      return createPlainSchedule({
        ...schedule,
        template: definition,
        nextNominalMs,
        requestHash: 0,
      })
    }
    default:
      return { type: 'CreateTask', key, definition, requestHash: prng.range(0, 3) }
  }
}

function randomDefinition(prng: Prng, nowMs: number): TaskDefinition {
  return {
    ...anyDefinition,
    fireAtMs: nowMs + prng.pick([0, 5, 900, 40_000, 130_000, 600_000, 86_400_000]),
    priority: prng.range(0, 10),
    retentionMs: prng.pick([1_000, 60_000, 3_600_000]),
    guarantee: prng.pick(['AT_LEAST_ONCE', 'AT_MOST_ONCE']),
  }
}

export function randomResult(prng: Prng, lease: { number: number; token: number }): AttemptResult {
  return {
    task: lease.number,
    token: lease.token,
    outcome: prng.pick(['SUCCEEDED', 'FAILED_RETRYABLE', 'FAILED_PERMANENT', 'TIMED_OUT']),
    status: 200,
    error: '',
    response: Buffer.from('r'),
    startedAtMs: 1,
    endedAtMs: 2,
    retryAfterMs: 0,
    jitter: prng.range(0, 65_536),
  }
}
