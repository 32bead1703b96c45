// Runs a single-replica Raft group for tests, in the real Raft host and with any state machine. Its
// log is in memory, and a test can block the log's writes. Its clock is frozen until the test
// advances it.

import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import { type Clock, systemClock, type Timer } from '#base/clock'
import {
  createRaftNode,
  defaultRaftConfig,
  type Entry,
  type HardState,
  type Membership,
  type RaftNode,
  type RestoredState,
} from '#raft/core'
import { createHost, type RaftGroupHandle, type Host } from '#raft/host'
import type { RaftGroupWrite, LogStore, StateMachine, Transport } from '#raft/host/ports'

export const soloRaftGroup = 1 as RaftGroupId
export const soloNode = 1 as NodeId
export const soloMembership: Membership = {
  voters: [soloNode],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
}

export class FrozenClock implements Clock {
  monotonic = 1_000
  wall = 1_700_000_000_000

  monotonicMs(): number {
    return this.monotonic
  }

  wallMs(): number {
    return this.wall
  }

  /** Timers run on the real event loop. Only the clock's readings are frozen. */
  after(delayMs: number, act: () => void): Timer {
    return systemClock.after(delayMs, act)
  }

  soon(act: () => void): void {
    systemClock.soon(act)
  }

  pass(ms: number): void {
    this.monotonic += ms
    this.wall += ms
  }
}

const freshState: RestoredState = {
  hardState: { term: 0 as Term, vote: 0, commit: 0 as LogIndex },
  snapshot: { index: 0 as LogIndex, term: 0 as Term, membership: soloMembership },
  entries: [],
  applied: 0 as LogIndex,
  membership: soloMembership,
}

/** An in-memory log. After `hold`, writes do not complete until `letThrough` is called. */
class HeldLog implements LogStore {
  private barrier: Promise<void> = Promise.resolve()
  private letGo: () => void = () => {}
  private hardState: HardState
  private readonly entries: Entry[]

  constructor(restored: RestoredState) {
    this.hardState = restored.hardState
    this.entries = [...restored.entries]
  }

  /** Returns the Raft state for a restart, given the state machine's applied index. */
  contents(applied: LogIndex): RestoredState {
    const { hardState, entries } = this
    return { ...freshState, hardState, entries: [...entries], applied }
  }

  hold(): void {
    this.letGo()
    this.barrier = new Promise((resolve) => {
      this.letGo = resolve
    })
  }

  letThrough(): void {
    this.letGo()
    this.barrier = Promise.resolve()
  }

  recovered(): readonly [] {
    return []
  }

  damagedRaftGroups(): readonly [] {
    return []
  }

  write(writes: readonly RaftGroupWrite[]): Promise<void> {
    for (const { hardState, entries } of writes) {
      if (hardState !== undefined) this.hardState = hardState
      const [first] = entries
      if (first !== undefined) this.entries.splice(first.index - 1, this.entries.length, ...entries)
    }
    return this.barrier
  }

  release(): void {}

  async close(): Promise<void> {}
}

const nullTransport: Transport = {
  start: () => {},
  send: () => {},
  sendBeat: () => {},
  flush: () => {},
  sendSnapshot: async () => undefined,
  askSnapshot: async () => undefined,
  close: async () => {},
}

export interface SoloRaftGroup {
  readonly host: Host
  readonly handle: RaftGroupHandle
  readonly core: RaftNode
  readonly clock: FrozenClock
  readonly log: HeldLog
  /** The fatal errors that the host has reported. */
  readonly fatal: unknown[]
  stop(): Promise<void>
}

/** Starts the Raft group as a follower. Call `handle.campaign()` to make it the leader. */
export function startSoloRaftGroup(
  machine: StateMachine,
  options: { readonly clock?: FrozenClock; readonly restored?: RestoredState } = {},
): SoloRaftGroup {
  const { clock = new FrozenClock(), restored = freshState } = options
  const log = new HeldLog(restored)
  const fatal: unknown[] = []
  const core = createRaftNode(
    { ...defaultRaftConfig, self: soloNode, seed: 1, electionTicks: 1_000_000 },
    restored,
  )
  const host = createHost({
    self: soloNode,
    log,
    transport: nullTransport,
    clock,
    tickMs: 1,
    electionTicks: defaultRaftConfig.electionTicks,
    heartbeatTicks: defaultRaftConfig.heartbeatTicks,
    onFatal: (error) => fatal.push(error),
  })
  const handle = host.addRaftGroup({ id: soloRaftGroup, core, machine, onLeadership: () => {} })
  host.start()
  const stop = async (): Promise<void> => {
    log.letThrough()
    await host.stop()
  }
  return { host, handle, core, clock, log, fatal, stop }
}

/** A condition that takes this long is assumed never to become true. */
const timeoutMs = 20_000

/** Checks a condition in every turn of the event loop until it holds. Throws after a timeout. */
export async function until(holds: () => boolean): Promise<void> {
  const givenUpMs = systemClock.monotonicMs() + timeoutMs
  while (!holds()) {
    if (systemClock.monotonicMs() > givenUpMs)
      throw new Error(`timed out waiting for: ${holds.toString()}`)
    await nextTurn()
  }
}

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
