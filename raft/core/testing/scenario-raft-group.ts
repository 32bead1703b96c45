// The Raft group on which a scenario file runs: its replicas, the messages in flight, and the
// host's handling of outputs. Nothing is random. A message waits until a command of the scenario
// delivers or drops it. scenario-player.ts parses those commands.

import { assert, defined } from '#base/assert'
import { logIndex, nodeId, type NodeId, term } from '#base/brand'
import { defaultRaftConfig, type RaftConfig } from '../config.ts'
import type { PeerMessage } from '../messages.ts'
import type { Entry, Membership } from '../types.ts'
import { describeEntry, describeMessage, describeOutput } from './describe.ts'
import { Replica } from './simulated-replica.ts'

export const noMembers: Membership = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
}
const settleStepsMax = 2000

export interface Start {
  readonly id: number
  readonly membership: Membership
  /** The terms of the entries that are in the log already. */
  readonly logTerms: readonly number[]
  readonly currentTerm: number
}

/** Selects messages in flight. An omitted or empty field matches any message. */
export interface Filter {
  readonly to: readonly number[]
  readonly from?: number
  readonly type?: string
  readonly countMax?: number
}

export class ScenarioRaftGroup {
  readonly replicas: Replica[] = []
  config: Omit<RaftConfig, 'self' | 'seed'> = { ...defaultRaftConfig }
  #inFlight: PeerMessage[] = []
  readonly #cut = new Set<string>()
  readonly #digests = new Map<number, number>([[0, 0]])
  #restarts = 0

  create({ id, membership, logTerms, currentTerm }: Start): void {
    const self = nodeId(id)
    const entries = logTerms.map((at, i): Entry => {
      const payload = new TextEncoder().encode(`t${at}`)
      return { index: logIndex(i + 1), term: term(at), kind: 'command', payload }
    })
    const start = logIndex(0)
    const replica = new Replica(
      { ...this.config, self, seed: id },
      {
        membership,
        disk: {
          hardState: { term: term(currentTerm), vote: 0, commit: start },
          snapshot: { index: start, term: term(0), membership },
          entries,
        },
        machine: { applied: start, stateHash: 0, membership },
      },
    )
    replica.stateHashOf = (index) => this.#digests.get(index) ?? 0
    this.replicas.push(replica)
  }

  at(id: number | undefined): Replica {
    const found = this.replicas.find((replica) => replica.id === id)
    return defined(found, `a scenario has a node ${id}`)
  }

  /** Restarts a replica with the current configuration, just as a real node picks up changes. */
  restart(replica: Replica): void {
    replica.restart(++this.#restarts, this.config)
  }

  // --------------------------------------------------------------------------- outputs, one by one

  take(replica: Replica): readonly string[] {
    const output = replica.take()
    this.#send(output.sendNow)
    return countRepeats(describeOutput(output).map((line) => `${replica.id}: ${line}`))
  }

  persist(replica: Replica, count: number): readonly string[] {
    const released = replica.persist(count)
    this.#send(released)
    return released.map((message) => `${replica.id}: sent ${describeMessage(message)}`)
  }

  apply(replica: Replica): readonly string[] {
    const applied = replica.apply(Number.MAX_SAFE_INTEGER)
    for (const { entry, stateHash } of applied) this.#digests.set(entry.index, stateHash)
    return applied.map(({ entry }) => `${replica.id}: applied ${describeEntry(entry)}`)
  }

  /**
   * Takes, persists and applies outputs until the replica is idle. Returns only the descriptions of
   * the outputs, since they already show what is sent and applied.
   */
  work(replica: Replica): readonly string[] {
    const lines: string[] = []
    while (replica.isUp && (replica.node.hasOutput() || replica.writing.length > 0)) {
      if (replica.node.hasOutput()) lines.push(...this.take(replica))
      this.persist(replica, replica.writing.length)
      this.apply(replica)
    }
    return lines
  }

  // ------------------------------------------------------------------------------------- network

  #send(messages: readonly PeerMessage[]): void {
    for (const message of messages) {
      if (!this.#cut.has(`${message.from}>${message.to}`)) this.#inFlight.push(message)
    }
  }

  cut(from: number, to: number): void {
    this.#cut.add(`${from}>${to}`)
  }

  heal(): void {
    this.#cut.clear()
  }

  /**
   * Delivers the matching messages. With `reversed`, the newest arrives first. With `again`, a
   * duplicate of each stays in flight.
   */
  deliver(filter: Filter, how: { readonly reversed: boolean; readonly again: boolean }): string[] {
    const meant = this.#remove(filter)
    if (how.again) this.#inFlight.push(...meant)
    const arriving = how.reversed ? meant.toReversed() : meant
    return arriving.map((message) => {
      this.at(message.to).node.step(message)
      return describeMessage(message)
    })
  }

  drop(filter: Filter): readonly string[] {
    return this.#remove(filter).map((message) => `lost ${describeMessage(message)}`)
  }

  #remove({ to, from, type, countMax }: Filter): readonly PeerMessage[] {
    const isMeant = (message: PeerMessage): boolean =>
      (to.length === 0 || to.includes(message.to)) &&
      (from === undefined || from === message.from) &&
      (type === undefined || type === message.type)
    const removed = this.#inFlight.filter(isMeant).slice(0, countMax)
    this.#inFlight = this.#inFlight.filter((message) => !removed.includes(message))
    return removed.filter((message) => this.replicas.some((r) => r.id === message.to && r.isUp))
  }

  /** Processes outputs and delivers messages until all replicas are idle. */
  settle(): readonly string[] {
    const lines: string[] = []
    for (let step = 0; step < settleStepsMax; step++) {
      const before = lines.length
      for (const replica of this.replicas) lines.push(...this.work(replica))
      const delivered = this.deliver({ to: [] }, { reversed: false, again: false })
      if (delivered.length === 0 && lines.length === before) return lines
    }
    throw new Error('the scenario does not settle')
  }

  // ----------------------------------------------------------------------------------- snapshots

  /** Simulates streaming a snapshot of `replica` to the peer `to`. */
  stream(replica: Replica, to: number, end: 'delivered' | 'lost' | 'open'): readonly string[] {
    const { node, machine } = replica
    const peer: NodeId = nodeId(to)
    const index = machine.applied
    node.step({ type: 'SnapshotStarted', peer, index })
    const at = defined(node.termAt(index), 'the applied index is in the log')
    const snapshot = { index, term: at, membership: machine.membership }
    const arrives = end !== 'lost'
    if (arrives) {
      const head = { from: replica.id, to: peer, term: node.term }
      this.#send([{ type: 'InstallSnapshot', ...head, snapshot }])
    }
    if (end !== 'open') this.streamEnded(replica, to, arrives)
    const what = arrives ? 'delivered to' : 'lost before'
    return [`snapshot of ${replica.id} at ${index} ${what} ${to}`]
  }

  streamEnded({ node }: Replica, to: number, delivered: boolean): void {
    assert(node.role === 'leader', 'a scenario ends the stream of a leader')
    node.step({ type: 'SnapshotEnded', peer: nodeId(to), delivered })
  }
}

/** Collapses identical lines into one with a count, such as the heartbeats of ten ticks. */
function countRepeats(lines: readonly string[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const line of lines) counts.set(line, (counts.get(line) ?? 0) + 1)
  return [...counts].map(([line, count]) => (count === 1 ? line : `${line} (${count} times)`))
}
