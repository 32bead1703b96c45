// Runs one replica for the model checker: the real Raft core on a simulated disk, across crashes.
// It executes each input either completely or up to a crash, and records the replica's history.
//   EXPLORE-5. After an input, the host has taken every output and applied all entries in it.
//   EXPLORE-6. The record of sent messages, terms led and committed entries survives crashes,
//       because a crash cannot undo any of them.

import { assert } from '#base/assert'
import { logIndex, nodeId, term } from '#base/brand'
import type { Membership, MembershipChange, PeerMessage } from '../../../raft/core/index.ts'
import type { Raft } from '../../../raft/core/raft.ts'
import type { Replica } from '../../../raft/core/testing/simulated-replica.ts'
import { isAllowed, expandAcknowledgement } from './any-flow.ts'
import { internEntry, termOfEntryId } from './entry-text.ts'
import type { Facts } from './facts.ts'
import { decodeInput, type Input } from './inputs.ts'
import type { MessageTable, Sent } from './message-table.ts'
import type { Core } from './open-core.ts'
import type { Change, Scope } from './scope.ts'

/** The timeout is short, so that a quorum check happens after only two ticks. */
const electionTicks = 2
const bytesMax = 1 << 16
const worksMax = 50
const all = Number.MAX_SAFE_INTEGER
const zero = logIndex(0)

/** Thrown for an input that is impossible in the current state. */
export class NotEnabled extends Error {}

export class ReplicaRunner {
  readonly replica: Replica
  readonly sent = new Set<number>()
  readonly led = new Set<number>()
  /** The longest committed log that the replica has ever known, as entry ids. */
  readonly known: number[] = []
  readonly commits: Facts['commits'][number][] = []
  readonly #reads = new Map<number, number>()
  readonly #core: Core
  readonly #scope: Scope
  readonly #messages: MessageTable
  #lives = 0
  /** Writes that the last input asked for. */
  writes = 0
  #writesUntilCrash = all

  constructor(core: Core, scope: Scope, messages: MessageTable, self: number) {
    this.#core = core
    this.#scope = scope
    this.#messages = messages
    const isBlank = scope.blank.includes(self)
    const membership: Membership = {
      voters: isBlank ? [] : scope.voters.map(nodeId),
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    }
    this.replica = new core.replica.Replica(
      {
        ...core.core.defaultRaftConfig,
        self: nodeId(self),
        seed: computeSeed(self, 0),
        electionTicks,
        preVote: scope.preVote,
        checkQuorum: scope.checkQuorum,
        appendBytesMax: bytesMax,
        inflightMessagesMax: 8,
        inflightBytesMax: bytesMax,
      },
      {
        membership,
        disk: {
          hardState: { term: term(0), vote: 0, commit: zero },
          snapshot: { index: zero, term: term(0), membership },
          entries: [],
        },
        machine: { applied: zero, stateHash: 0, membership },
      },
    )
    this.#settleTimers()
  }

  get raft(): Raft {
    return this.replica.node as Raft
  }

  get lives(): number {
    return this.#lives
  }

  /** Maps each unanswered read request to the commit index at the time of the request. */
  get reads(): ReadonlyMap<number, number> {
    return this.#reads
  }

  /** Executes an encoded input. Throws {@link NotEnabled}, or an error for a violated invariant. */
  take(code: number): void {
    const input = decodeInput(code)
    this.writes = 0
    this.#writesUntilCrash = input.cut === 0 ? all : input.cut - 1
    this.#act(input)
    const isOver = this.#work()
    if (input.cut > 0 && !isOver) throw new NotEnabled('it asks for fewer writes')
    if (input.cut > 0) this.#crash()
    this.#settleTimers()
    this.#core.core.checkInvariants(this.replica.node)
  }

  #act({ kind, argument }: Input): void {
    const { replica } = this
    switch (kind) {
      case 'deliver':
        this.#deliver(this.#messages.at(argument))
        return
      case 'campaign':
        replica.node.step({ type: 'Campaign' })
        return
      case 'forget':
        replica.node.step({ type: 'ForgetLeader' })
        return
      case 'tick':
        replica.node.step({ type: 'Tick' })
        return
      case 'propose':
        this.#mustBeTaken(replica.node.propose(Uint8Array.of(97 + argument)).ok)
        return
      case 'persist':
        if (replica.writing.length === 0) throw new NotEnabled('nothing is being written')
        this.#release(replica.persist(1))
        return
      case 'crash':
        this.#crash()
        return
      case 'read':
        this.#read(argument)
        return
      case 'change':
        this.#mustBeTaken(
          replica.node.proposeMembership(buildMembershipChange(this.#scope, argument)).ok,
        )
        return
      case 'compact':
        replica.flush()
        replica.compact(replica.machine.applied)
        return
      case 'flush':
        replica.flush()
        return
      case 'snapshot':
        this.#stream(argument)
        return
      case 'recall':
        this.#recall()
        return
    }
  }

  /** Gives the replica back the commit index that it knew before it crashed. */
  #recall(): void {
    const { raft, known } = this
    const commitIndex = logIndex(known.length)
    const commitTerm = term(termOfEntryId(known.at(-1)))
    const denial = { type: 'RequestVoteReply', preVote: false, granted: false } as const
    const head = { from: nodeId(raft.self === 1 ? 2 : 1), to: raft.self, term: term(0) }
    raft.step({ ...denial, ...head, commitIndex, commitTerm })
  }

  #mustBeTaken(ok: boolean): void {
    if (!ok) throw new NotEnabled('refused')
  }

  #deliver(message: Sent): void {
    if (message.image !== undefined) this.#learn(message.image)
    const { image: _, ...bare } = message
    this.replica.node.step(bare)
  }

  #read(committed: number): void {
    const asked = this.replica.node.readIndex()
    if (!asked.ok) throw new NotEnabled('no leader is known')
    assert(!this.#reads.has(asked.requestId), 'a request id is used once (READINDEX-1)')
    this.#reads.set(asked.requestId, committed)
  }

  #stream(to: number): void {
    const { node, machine } = this.replica
    const peer = nodeId(to)
    const index = machine.applied
    const at = node.termAt(index)
    const isMeant = this.raft.leadership?.peer(peer)?.state === 'snapshot'
    if (!isMeant || at === undefined || index === 0) throw new NotEnabled('nobody waits for it')
    node.step({ type: 'SnapshotStarted', peer, index })
    const snapshot = { index, term: at, membership: machine.membership }
    const image = this.known.slice(0, index)
    const { id: from } = this.replica
    this.#send([{ type: 'InstallSnapshot', from, to: peer, term: node.term, snapshot, image }])
    node.step({ type: 'SnapshotEnded', peer, delivered: true })
  }

  #crash(): void {
    const { replica } = this
    replica.crash()
    this.#lives++
    // The commit index on disk may lag arbitrarily, so reset it. The `recall` input restores it.
    if (this.#scope.flow === 'any') {
      replica.disk.hardState = { ...replica.disk.hardState, commit: zero }
    }
    this.replica.restart(computeSeed(this.replica.id, this.#lives))
    this.#reads.clear()
  }

  // The following methods do the work of the Raft host.

  /**
   * Processes all outputs, including their writes in `round` mode. Returns true on reaching the
   * write before which the replica is to crash.
   */
  #work(): boolean {
    const { replica } = this
    // Record commits before applying anything, because applying may change the membership that
    // committed them.
    this.#observe()
    for (let i = 0; i < worksMax; i++) {
      if (replica.node.hasOutput()) this.#takeOutput()
      this.#observe()
      const write = replica.writing[0]
      if (write !== undefined && this.#completesImmediately(write.persistMark !== undefined)) {
        const isWrite = write.persistMark !== undefined
        if (isWrite && this.writes === this.#writesUntilCrash) return true
        if (isWrite) this.writes++
        this.#release(replica.persist(1))
        this.#observe()
      } else if (!replica.node.hasOutput()) return false
    }
    throw new Error('the replica has no end of outputs')
  }

  /** An output without a write is released immediately. A write is only in `round` mode. */
  #completesImmediately(isWrite: boolean): boolean {
    return !isWrite || this.#scope.writing === 'round'
  }

  #takeOutput(): void {
    const output = this.replica.take()
    this.#send(output.sendNow)
    for (const read of output.readStates) this.#checkReadResult(read.requestId, read.index)
    for (const dropped of output.readsDropped) this.#reads.delete(dropped)
    this.replica.apply(all)
  }

  #checkReadResult(requestId: number, index: number): void {
    const atLeast = this.#reads.get(requestId)
    assert(atLeast !== undefined, 'a read is answered once, to who asked')
    assert(index >= atLeast, 'a read sees all that was committed when it was asked (READINDEX-2)')
    this.#reads.delete(requestId)
  }

  #release(messages: readonly PeerMessage[]): void {
    this.#observe()
    this.#send(messages)
    this.replica.apply(all)
  }

  #send(messages: readonly Sent[]): void {
    for (const message of messages) {
      if (this.#scope.flow === 'real') this.sent.add(this.#messages.add(message))
      else this.#sendAny(message)
    }
  }

  #sendAny(message: Sent): void {
    if (isAllowed(this.raft, message)) return
    // A refused append only shows the leader where to resume, and the `any` flow tries every index.
    const isRefusal = message.type === 'AppendEntriesReply' && !message.accepted
    if (isRefusal && message.term === this.raft.term) return
    for (const one of expandAcknowledgement(message)) this.sent.add(this.#messages.add(one))
  }

  #observe(): void {
    const { raft } = this
    if (raft.role === 'leader') this.led.add(raft.term)
    for (let index = Number(raft.firstIndex); index <= raft.committed; index++) {
      const text = internEntry(raft.log.entryAt(index))
      const before = this.known[index - 1]
      assert(before === undefined || before === text, 'what is committed never changes (RAFT-4)')
      if (before !== undefined) continue
      assert(index === this.known.length + 1, 'commits have no gap')
      this.known.push(text)
      if (raft.role !== 'leader' || this.#scope.changes.length === 0) continue
      const { voters, votersOutgoing } = raft.membership
      this.commits.push({ index, text, voters, votersOutgoing })
    }
  }

  #learn(image: readonly number[]): void {
    for (const [i, text] of image.entries()) {
      const before = this.known[i]
      assert(before === undefined || before === text, 'a snapshot holds what is committed (RAFT-4)')
      this.known[i] = text
    }
  }

  /**
   * Resets the timers. The explorer decides when they fire, so their counts must not distinguish
   * states.
   */
  #settleTimers(): void {
    const { raft } = this
    raft.electionTimeout = all
    raft.ticks = 0
    if (raft.leadership !== undefined) raft.leadership.transferElapsed = 0
    const counts = this.#scope.checkQuorum
    raft.electionElapsed = counts ? Math.min(raft.electionElapsed, electionTicks) : 0
  }
}

function buildMembershipChange(scope: Scope, at: number): MembershipChange {
  const change = scope.changes[at] as Change
  return {
    changes: [
      ...(change.voter ?? []).map((node) => ({ node: nodeId(node), action: 'addVoter' as const })),
      ...(change.remove ?? []).map((node) => ({ node: nodeId(node), action: 'remove' as const })),
    ],
    transition: change.transition,
  }
}

/** The core mixes its node id into the seed. This cancels that, so replicas differ only by id. */
function computeSeed(self: number, lives: number): number {
  return (Math.imul(self, 0x9e3779b1) ^ (lives + 1)) >>> 0
}
