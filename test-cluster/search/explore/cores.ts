// Assigns an id to every state of a single replica that the model checker reaches, and caches the
// transitions, so that the Raft core runs only once for each state and input. locals.ts adds the
// messages in flight, and explorer.ts combines replicas into states of the Raft group.
//   EXPLORE-7. A state is identified by the SHA-1 hash of all the replica's fields and of the
//       entries that it has ever known to be committed. A few million states do not collide.
//   EXPLORE-8. A state is rebuilt by replaying its inputs on the real core. If it was derived by
//       renaming the nodes of another state, the replay must produce the same hash. This verifies
//       that the core treats all nodes alike, which the symmetry reduction relies on.

import { createHash } from 'node:crypto'
import { assert } from '#base/assert'
import { logIndex, nodeId, term } from '#base/brand'
import { leaderMessages } from './any-flow.ts'
import { termOfEntryId } from './entry-text.ts'
import { type Facts, collectFacts } from './facts.ts'
import { decodeInput, encodeInput, inputsMax } from './inputs.ts'
import { ReplicaRunner, NotEnabled } from './life.ts'
import { MessageTable } from './message-table.ts'
import { NumberTable } from './number-table.ts'
import type { Core } from './open-core.ts'
import { compose, permutations, serializeState, type Renaming } from './picture.ts'
import type { Scope } from './scope.ts'

/** Thrown when the Raft core violates an invariant. */
export class Violation extends Error {}

export interface CoreState {
  readonly self: number
  readonly term: number
  readonly isLeader: boolean
  readonly isCandidate: boolean
  readonly mayCampaign: boolean
  readonly knowsLeader: boolean
  /**
   * True if another node is the leader, and forgetting that would change the replica's behaviour.
   */
  readonly mayForget: boolean
  readonly durableTerm: number
  readonly durableVote: number
  readonly writesCount: number
  readonly knownCount: number
  readonly mayRecall: boolean
  /** A leader's match index for each node id. */
  readonly match: readonly number[]
  readonly facts: number
  /** For each receiver, the ids of the messages that are assumed to be in flight in this state. */
  readonly flow: readonly (readonly number[])[]
  /** The leader's messages from `flow`, which stay in flight after it steps down. */
  readonly legacy: readonly number[]
  /** The id of the equivalent state under each renaming of the nodes. */
  readonly images: readonly number[]
  /** The input or renaming that produced this state. */
  readonly origin:
    | { readonly from: number; readonly input: number }
    | { readonly from: number; readonly renaming: Renaming }
    | undefined
}

/** The result of applying an input to one replica. */
export interface Effect {
  readonly core: number
  readonly sent: readonly number[]
  /** The terms in which the replica was leader during the step. */
  readonly led: readonly number[]
  /** The number of disk writes in the step. A crash may happen before each of them. */
  readonly writes: number
}

const none = -1
const notEnabled = -2

export class Cores {
  readonly messages: MessageTable = new MessageTable()
  readonly facts: Facts[] = []
  readonly renamings: readonly Renaming[]
  readonly #states: CoreState[] = []
  readonly #effects: Effect[] = []
  readonly #ids = new Map<string, number>()
  readonly #factIds = new Map<string, number>()
  readonly #transitions = new NumberTable(16)
  readonly #core: Core
  readonly #scope: Scope
  readonly #leftOut: ReadonlySet<string>
  stepsOfCore = 0
  knownMax = 0

  constructor(core: Core, scope: Scope) {
    this.#core = core
    this.#scope = scope
    const nodes = [...scope.voters, ...scope.blank]
    this.renamings = scope.symmetry ? permutations(nodes) : [[0, ...nodes]]
    this.#leftOut = listIgnoredFields(scope)
  }

  get count(): number {
    return this.#states.length
  }

  at(id: number): CoreState {
    return this.#states[id] as CoreState
  }

  start(self: number): number {
    return this.#intern(this.#newLife(self), undefined)
  }

  /** Returns the effect of `input`, or undefined if the input is impossible in this state. */
  effect(state: number, input: number): Effect | undefined {
    const key = state * inputsMax + input
    const known = this.#transitions.get(key)
    if (known === notEnabled) return undefined
    if (known !== none) return this.#effects[known]
    const made = this.#step(state, input)
    this.#transitions.set(key, made === undefined ? notEnabled : this.#effects.length)
    if (made !== undefined) this.#effects.push(made)
    return made
  }

  #step(state: number, input: number): Effect | undefined {
    const life = this.replay(state)
    life.sent.clear()
    life.led.clear()
    this.stepsOfCore++
    try {
      life.take(input)
    } catch (error) {
      if (error instanceof NotEnabled) return undefined
      throw new Violation(error instanceof Error ? error.message : String(error), { cause: error })
    }
    const core = this.#intern(life, { from: state, input })
    const before = this.at(state)
    const isOver = before.isLeader && this.at(core).term > before.term
    const wasLeader = before.isLeader && (isOver || !this.at(core).isLeader)
    const left = wasLeader ? before.legacy : []
    return { core, sent: [...life.sent, ...left], led: [...life.led], writes: life.writes }
  }

  #newLife(self: number): ReplicaRunner {
    return new ReplicaRunner(this.#core, this.#scope, this.messages, self)
  }

  /** Rebuilds the replica in state `id` by replaying its inputs from the start (EXPLORE-8). */
  replay(id: number): ReplicaRunner {
    const inputs: number[] = []
    let at = id
    let renaming: Renaming = this.renamings[0] as Renaming
    let isRenamed = false
    for (let { origin } = this.at(at); origin !== undefined; origin = this.at(at).origin) {
      if ('input' in origin) inputs.push(this.#renamedInput(origin.input, renaming))
      else {
        renaming = compose(renaming, origin.renaming)
        isRenamed = true
      }
      at = origin.from
    }
    const life = this.#newLife(renaming[this.at(at).self] as number)
    for (let i = inputs.length - 1; i >= 0; i--) life.take(inputs[i] as number)
    if (isRenamed) {
      assert(
        this.#ids.get(this.#text(life, 0)) === id,
        'the core treats all nodes alike (EXPLORE-8)',
      )
    }
    return life
  }

  #renamedInput(code: number, renaming: Renaming): number {
    const { kind, argument, cut } = decodeInput(code)
    if (kind === 'snapshot') return encodeInput(kind, renaming[argument], cut)
    if (kind !== 'deliver') return code
    return encodeInput(kind, this.messages.renamed(argument, renaming), cut)
  }

  #text(life: ReplicaRunner, renaming: number): string {
    const names = this.renamings[renaming] as Renaming
    const { known, commits, reads } = life
    // Once a replica has voted, it no longer matters which leader it knows (see voting.ts).
    const leader = life.raft.vote === 0 ? names[life.raft.leader] : -1
    const facts = JSON.stringify([known, commits, [...reads], leader])
    const whole = serializeState(life.replica, names, this.#leftOut)
    return createHash('sha1').update(whole).update(facts).digest('base64')
  }

  #intern(life: ReplicaRunner, origin: CoreState['origin']): number {
    const text = this.#text(life, 0)
    const known = this.#ids.get(text)
    if (known !== undefined) return known
    // Register all renamings of the state (its orbit) at once, each derived from the first.
    const first = this.#states.length
    const byText = new Map<string, number>([[text, first]])
    const orbit = this.renamings.map((_, i) => {
      const other = i === 0 ? text : this.#text(life, i)
      const id = byText.get(other) ?? first + byText.size
      byText.set(other, id)
      return id
    })
    const facts = this.#factId(collectFacts(life))
    this.knownMax = Math.max(this.knownMax, life.known.length)
    for (const [i, id] of orbit.entries()) {
      if (id !== this.#states.length) continue
      const renaming = this.renamings[i] as Renaming
      const images = this.renamings.map((other) => orbit[this.#indexOf(compose(other, renaming))])
      this.#states.push({
        ...this.#summary(life, renaming),
        facts,
        images: images as number[],
        origin: id === first ? origin : { from: first, renaming },
      })
    }
    for (const [key, id] of byText) this.#ids.set(key, id)
    return first
  }

  #summary(life: ReplicaRunner, names: Renaming): Omit<CoreState, 'facts' | 'images' | 'origin'> {
    const { raft, replica, known } = life
    const { tail } = raft.log
    const self = names[raft.self] as number
    const flow = [0, 1, 2, 3].map((to) => this.#flow(life, names, to))
    return {
      self,
      term: raft.term,
      isLeader: raft.role === 'leader',
      isCandidate: raft.role === 'candidate' || raft.role === 'preCandidate',
      mayCampaign: raft.role !== 'leader' && raft.term < this.#scope.termMax,
      knowsLeader: raft.leader !== 0,
      mayForget: raft.leader !== 0 && raft.role !== 'leader' && raft.vote === 0,
      durableTerm: Math.min(tail.durableTerm, raft.term),
      durableVote: tail.durableTerm === raft.term ? tail.durableVote : 0,
      writesCount: replica.writing.length,
      knownCount: known.length,
      mayRecall: raft.role !== 'leader' && raft.committed < known.length,
      match: [0, 1, 2, 3].map((node) => matchAt(raft, names.indexOf(node))),
      flow: flow.map((list, to) => [...this.#refusals(life, self, to), ...list]),
      legacy: flow.flat(),
    }
  }

  /**
   * Returns refusals that node `to` may receive at any time. They carry the sender's term and
   * commit index, and deny a vote or an append. Assuming them only adds behaviours. In return, a
   * message from a term that its receiver has left can cause nothing that these refusals cannot, so
   * locals.ts can drop it.
   */
  #refusals(life: ReplicaRunner, self: number, to: number): readonly number[] {
    if (this.#scope.flow === 'real' || to === 0 || to === self) return []
    const { raft, known } = life
    const now = Math.min(raft.log.tail.durableTerm, raft.term)
    const head = { from: nodeId(self), to: nodeId(to), term: term(now) }
    const commit = {
      commitIndex: logIndex(known.length),
      commitTerm: term(termOfEntryId(known.at(-1))),
    }
    const denial = { ...head, type: 'RequestVoteReply', granted: false, ...commit } as const
    const refused = { accepted: false, index: logIndex(0), hintIndex: logIndex(0) }
    const refusal = { ...head, type: 'AppendEntriesReply', ...refused, hintTerm: term(0) } as const
    const ids = [this.messages.add({ ...denial, preVote: false }), this.messages.add(refusal)]
    if (this.#scope.preVote) ids.push(this.messages.add({ ...denial, preVote: true }))
    return ids
  }

  /**
   * Returns every message that a leader is allowed to send to `to`, if the scope's flow is `any`.
   */
  #flow(life: ReplicaRunner, names: Renaming, to: number): readonly number[] {
    const { raft } = life
    const before = names.indexOf(to)
    if (this.#scope.flow === 'real' || raft.role !== 'leader' || to === 0) return []
    if (before === raft.self) return []
    return leaderMessages(raft, before).map((message) =>
      this.messages.renamed(this.messages.add(message), names),
    )
  }

  #factId(facts: Facts): number {
    const text = JSON.stringify(facts)
    const known = this.#factIds.get(text)
    if (known !== undefined) return known
    const id = this.facts.length
    this.facts.push(facts)
    this.#factIds.set(text, id)
    return id
  }

  #indexOf(renaming: Renaming): number {
    return this.renamings.findIndex((other) => other.every((to, from) => renaming[from] === to))
  }
}

function matchAt(raft: ReplicaRunner['raft'], node: number): number {
  return raft.leadership?.peers.find((peer) => peer.node === node)?.match ?? 0
}

/**
 * Returns the fields that cannot affect behaviour in this scope. picture.ts lists those that never
 * can.
 */
function listIgnoredFields(scope: Scope): ReadonlySet<string> {
  // These fields are only reported to the host.
  const names = ['Progress.answeredNow', 'Progress.answeredBefore']
  names.push('Progress.private_laggingPeriodCount')
  // Only quorum checks, and leaders that have compacted their log, read this field.
  if (!scope.checkQuorum && scope.compactionsMax === 0) names.push('Progress.recentActive')
  if (scope.readsMax === 0) names.push('PendingReads.private_nextRequestId')
  if (scope.flow === 'real') return new Set(names)
  for (const name of [
    'next',
    'private_state',
    'probeSent',
    'checkDue',
    'commitSent',
    'inflights',
  ]) {
    names.push(`Progress.${name}`)
  }
  // The state's hash includes the leader separately where it matters. The commit index on disk is
  // allowed to lag arbitrarily.
  names.push('Leadership.appendsDue', 'Raft.leader', 'HardState.commit', 'Raft.private_reported')
  return new Set(names)
}
