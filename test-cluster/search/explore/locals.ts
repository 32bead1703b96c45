// Tracks local states for the model checker. A local state is the state of one replica's Raft core
// (cores.ts) plus the messages that it has sent and that can still have an effect.
//
// A sent message stays in flight forever and may be delivered any number of times, in any order.
// Loss, duplication and reordering therefore need no steps of their own.
//   EXPLORE-10. A message is dropped only if it can never again cause anything but a refusal, for
//       example because its receiver has a later term on disk.

import type { PeerMessage } from '../../../raft/core/index.ts'
import type { Cores, CoreState, Effect } from './cores.ts'
import { decodeInput, encodeInput } from './inputs.ts'
import { NumberTable, TripleTable } from './number-table.ts'
import type { Renaming } from './picture.ts'

/** One replica as others see it: the state of its core, its messages, the terms it led. */
export interface Local {
  readonly core: number
  /** The id of the set of sent messages. */
  readonly sent: number
  /** A bit set, in which bit n means that the replica was leader in term n. */
  readonly led: number
}

/** The possible results of delivering one replica's messages to another replica. */
export interface DeliveryResults {
  /** An id for `answers`, or 0 if there are none. */
  readonly id: number
  /** The replies that the receiver sends without changing its state. */
  readonly answers: readonly number[]
  /** The inputs that change the receiver's state, one for each distinct effect. */
  readonly moves: readonly number[]
  /** The inputs that are interrupted by a crash. */
  readonly cuts: readonly number[]
}

const noNumbers: readonly number[] = []
const noMeeting: DeliveryResults = { id: 0, answers: noNumbers, moves: noNumbers, cuts: noNumbers }

/** The part of a replica's state that determines which messages it will ignore forever. */
interface ReceiverFilter {
  readonly term: number
  readonly hasVoted: boolean
  readonly isCandidate: boolean
  readonly isLeader: boolean
  /** A leader's match index for each node id. */
  readonly match: readonly number[]
}

const earsMax = 2 ** 13

export class Locals {
  readonly cores: Cores
  readonly #locals = new TripleTable(16)
  readonly #sets: (readonly number[])[] = []
  readonly #setIds = new Map<string, number>()
  readonly #earIds = new Map<string, number>()
  readonly #ears: ReceiverFilter[] = []
  readonly #earOfCore: number[] = []
  /** Message ids, indexed by set id and then by receiver. */
  readonly #setsTo: (readonly (readonly number[])[])[] = []
  #images: Int32Array<ArrayBuffer> = new Int32Array(0)
  readonly #forgotten = new NumberTable(16)
  readonly #unions = new NumberTable(16)
  readonly #answered = new NumberTable(16)
  readonly #meetingIds = new NumberTable(16)
  readonly #meetings: DeliveryResults[] = [noMeeting]
  readonly #cutsMax: number

  /** A crash may happen before each of the first `cutsMax` writes of an input. */
  constructor(cores: Cores, cutsMax: number) {
    this.cores = cores
    this.#cutsMax = cutsMax
  }

  get count(): number {
    return this.#locals.count
  }

  at(id: number): Local {
    const { first, second, third } = this.#locals.at(id)
    return { core: first, sent: second, led: third }
  }

  coreOf(id: number): CoreState {
    return this.cores.at(this.#locals.first(id))
  }

  start(self: number): number {
    return this.#intern({ core: this.cores.start(self), sent: this.#set([]), led: 0 })
  }

  /** Returns the state after `input`, or undefined if the input is impossible. */
  next(id: number, input: number): number | undefined {
    const core = this.#locals.first(id)
    const effect = this.cores.effect(core, input)
    if (effect === undefined) return undefined
    if (effect.core === core && effect.sent.length === 0) return id
    return this.#after(this.at(id), effect)
  }

  #after({ sent, led }: Local, effect: Effect): number {
    let ledThen = led
    for (const term of effect.led) ledThen |= 1 << term
    const sentThen = effect.sent.length === 0 ? sent : this.#union(sent, effect.sent)
    return this.#intern({ core: effect.core, sent: sentThen, led: ledThen })
  }

  image(id: number, renaming: number): number {
    if (renaming === 0) return id
    const slot = id * this.cores.renamings.length + renaming
    if (slot >= this.#images.length) this.#growImages(slot)
    const known = (this.#images[slot] as number) - 1
    if (known !== -1) return known
    const { core, sent, led } = this.at(id)
    const names = this.cores.renamings[renaming] as Renaming
    const messages = (this.#sets[sent] as number[]).map((m) =>
      this.cores.messages.renamed(m, names),
    )
    const image = this.#intern({
      core: this.cores.at(core).images[renaming] as number,
      sent: this.#set(messages),
      led,
    })
    if (slot >= this.#images.length) this.#growImages(slot)
    this.#images[slot] = image + 1
    return image
  }

  #growImages(slot: number): void {
    const grown = new Int32Array(2 * slot + 1024)
    grown.set(this.#images)
    this.#images = grown
  }

  /** Returns the state without the messages that can no longer affect the replicas in `others`. */
  forget(id: number, others: readonly number[]): number {
    let key = id
    for (const other of others) key = key * earsMax + this.#internFilter(this.#locals.first(other))
    const known = this.#forgotten.get(key)
    if (known !== -1) return known
    const { core, sent, led } = this.at(id)
    const { self, durableTerm } = this.cores.at(core)
    const nodes = [1, 2, 3].filter((node) => node !== self)
    const ears = others.map(
      (other) => this.#ears[this.#internFilter(this.#locals.first(other))] as ReceiverFilter,
    )
    const kept = (this.#sets[sent] as number[]).filter((message) => {
      const { to } = this.cores.messages.at(message)
      return canAffectReceiver(
        ears[nodes.indexOf(to)] as ReceiverFilter,
        this.cores.messages.at(message),
      )
    })
    // Forget leaderships in terms that all replicas have left, since no second leader can appear.
    const oldest = Math.min(durableTerm, ...ears.map(({ term }) => term))
    const local = this.#intern({ core, sent: this.#set(kept), led: (led >>> oldest) << oldest })
    this.#forgotten.set(key, local)
    return local
  }

  /**
   * Returns the possible results of delivering the messages of `from` to a replica in state `core`.
   */
  listDeliveryResults(core: number, from: number): readonly [DeliveryResults, DeliveryResults] {
    const other = this.at(from)
    const { self } = this.cores.at(core)
    // One cache key is for the messages that `from` is assumed to send, and one for those it did
    // send.
    const any = core * 2 ** 26 + 2 * other.core
    const real = core * 2 ** 26 + 2 * other.sent + 1
    return [
      this.#known(any) ??
        this.#computeResults(any, core, this.cores.at(other.core).flow[self] ?? []),
      this.#known(real) ?? this.#computeResults(real, core, this.#setsTo[other.sent]?.[self] ?? []),
    ]
  }

  #known(key: number): DeliveryResults | undefined {
    const known = this.#meetingIds.get(key)
    return known === -1 ? undefined : this.#meetings[known]
  }

  #computeResults(key: number, core: number, messages: readonly number[]): DeliveryResults {
    const answers = new Set<number>()
    const moves = new Map<string, number>()
    for (const message of messages) {
      let cutMax = this.#cutsMax
      for (let cut = 0; cut <= cutMax; cut++) {
        const input = encodeInput('deliver', message, cut)
        const effect = this.cores.effect(core, input)
        if (effect === undefined) break
        if (cut === 0) cutMax = Math.min(cutMax, effect.writes)
        if (effect.core === core) effect.sent.forEach((sent) => answers.add(sent))
        else moves.set(`${effect.core} ${cut === 0 ? '' : 'cut'} ${effect.sent.join()}`, input)
      }
    }
    const inputs = [...moves.values()]
    const meeting = {
      id: answers.size === 0 ? 0 : this.#meetings.length,
      answers: [...answers],
      moves: inputs.filter((input) => decodeInput(input).cut === 0),
      cuts: inputs.filter((input) => decodeInput(input).cut > 0),
    }
    // Most deliveries have no effect, so they share one empty result.
    const isNothing = answers.size + inputs.length === 0
    this.#meetingIds.set(key, isNothing ? 0 : this.#meetings.push(meeting) - 1)
    return isNothing ? noMeeting : meeting
  }

  /** Returns the state with `more` added to its sent messages. */
  withSent(id: number, more: readonly number[]): number {
    const { core, sent, led } = this.at(id)
    const then = this.#union(sent, more)
    return then === sent ? id : this.#intern({ core, sent: then, led })
  }

  withAnswers(id: number, meeting: DeliveryResults): number {
    if (meeting.id === 0) return id
    const key = id * 2 ** 26 + meeting.id
    const known = this.#answered.get(key)
    if (known !== -1) return known
    const then = this.withSent(id, meeting.answers)
    this.#answered.set(key, then)
    return then
  }

  #internFilter(core: number): number {
    const known = this.#earOfCore[core]
    if (known !== undefined) return known
    const { durableTerm, term, durableVote, isCandidate, isLeader, match } = this.cores.at(core)
    const ear = {
      term: durableTerm,
      hasVoted: durableVote !== 0,
      // A term that is not on disk yet may be lost in a crash and reached again in another role.
      isCandidate: isCandidate || term !== durableTerm,
      isLeader: isLeader || term !== durableTerm,
      match: isLeader && term === durableTerm ? match : [],
    }
    const text = JSON.stringify(ear)
    const id = this.#earIds.get(text) ?? this.#ears.push(ear) - 1
    this.#earIds.set(text, id)
    this.#earOfCore[core] = id
    return id
  }

  #intern({ core, sent, led }: Local): number {
    const known = this.#locals.find(core, sent, led)
    if (known !== -1) return known
    const id = this.#locals.count
    this.#locals.add(core, sent, led)
    return id
  }

  #union(set: number, more: readonly number[]): number {
    let grown = set
    for (const message of more) {
      const key = grown * 2 ** 22 + message
      const known = this.#unions.get(key)
      const then = known === -1 ? this.#set([...(this.#sets[grown] as number[]), message]) : known
      this.#unions.set(key, then)
      grown = then
    }
    return grown
  }

  #set(messages: readonly number[]): number {
    const sorted = [...new Set(messages)].sort((a, b) => a - b)
    const text = sorted.join()
    const known = this.#setIds.get(text)
    if (known !== undefined) return known
    const id = this.#sets.length
    this.#sets.push(sorted)
    this.#setsTo.push(
      [0, 1, 2, 3].map((to) => sorted.filter((m) => this.cores.messages.at(m).to === to)),
    )
    this.#setIds.set(text, id)
    return id
  }
}

/** Returns true if the message could still affect the receiver more than a refusal would. */
function canAffectReceiver(ear: ReceiverFilter, message: PeerMessage): boolean {
  if (message.term < ear.term) return false
  if (message.term > ear.term || ('preVote' in message && message.preVote)) return true
  switch (message.type) {
    case 'RequestVote':
      // A vote that is on disk cannot go to another candidate, and its reply has already been sent.
      return !ear.hasVoted
    case 'RequestVoteReply':
      // A replica that stops campaigning or leading never resumes it in that term.
      return ear.isCandidate
    case 'AppendEntriesReply':
      // The match index never decreases, so an acknowledgement at or below it has no effect.
      if (message.accepted && message.index <= (ear.match[message.from] ?? 0)) return false
      return ear.isLeader
    case 'HeartbeatReply':
      return ear.isLeader
    default:
      return true
  }
}
