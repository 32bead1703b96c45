// Proposal batching: packs the commands of clients and of the leader scheduler into log entries.
// A client batch is sent at once if no other is in flight, and otherwise grows until that one
// returns. So light load adds no latency, and heavy load pays for consensus once per hundreds of
// commands. Scheduler entries and clients never wait for each other, because during a burst a
// scheduler entry is always in flight. Callers do their own retries.

import { nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import { notLeaderError, overloaded, SchedulerError } from '#engine/kernel/errors'
import { type CommandFields, encodeBatch } from '#engine/shard/codec/command-codec'
import { downgrade } from '#engine/shard/codec/downgrade'
import type { Outcome } from '#machine'
import type { RaftGroupHandle, ProposalOutcome } from '#raft/host'

/** The maximum number of commands in one entry. It limits the work of applying the entry. */
export const batchCommandsMax = 1_000
/** The approximate maximum size of one entry. */
export const batchBytesMax: number = 512 << 10
/** The maximum number of one shard's entries that are in flight at the same time. */
export const entriesInFlightMax = 4
/** The maximum number of queued commands. Beyond it, clients are refused. */
export const commandsQueuedMax = 50_000
/** The approximate maximum size of the queued commands. Beyond it, clients are refused. */
export const bytesQueuedMax: number = 64 << 20

type EntryClock = Pick<Clock, 'wallMs' | 'monotonicMs'>
type ProposeSettled = (error: SchedulerError | undefined, outcomes: readonly Outcome[]) => void

interface ProposeOptions {
  /** An estimate of the encoded size. */
  readonly bytes: number
  /** The proposal's deadline, on the monotonic clock. */
  readonly deadlineMs: number
  /** The leader's own commands go first and are never refused: clients must not starve them. */
  readonly isLeaderCommand?: boolean
}

interface Waiting extends ProposeOptions {
  readonly commands: readonly CommandFields[]
  readonly settle: ProposeSettled
}

export class Proposer {
  private readonly handle: RaftGroupHandle
  private readonly clock: EntryClock
  private readonly level: () => number
  private readonly encode: typeof encodeBatch
  private queue: Waiting[] = []
  private queuedCommands = 0
  private queuedBytes = 0
  private inFlight = 0
  /** The number of entries in flight that contain commands of clients. */
  private clientsInFlight = 0
  private scheduled = false

  /**
   * `level` returns the cluster's feature level. Commands are downgraded to it or refused, so that
   * every node can apply them (TOPOLOGY-17).
   */
  constructor(
    handle: RaftGroupHandle,
    clock: EntryClock,
    level: () => number = () => Number.POSITIVE_INFINITY,
    encode: typeof encodeBatch = encodeBatch,
  ) {
    this.encode = encode
    this.handle = handle
    this.clock = clock
    this.level = level
  }

  get queued(): number {
    return this.queuedCommands
  }

  /** Proposes commands; they share one entry, in order. */
  propose(
    proposed: readonly CommandFields[],
    options: ProposeOptions,
    settle: ProposeSettled,
  ): void {
    const { bytes, deadlineMs, isLeaderCommand = false } = options
    const commands = downgrade(proposed, this.level())
    if (commands instanceof SchedulerError) {
      settle(commands, [])
      return
    }
    const tooMany = this.queuedCommands + commands.length > commandsQueuedMax
    if (!isLeaderCommand && (tooMany || this.queuedBytes + options.bytes > bytesQueuedMax)) {
      settle(this.buildOverloadError(tooMany), [])
      return
    }
    const waiting = { commands, bytes, deadlineMs, isLeaderCommand, settle }
    if (isLeaderCommand) this.queue.unshift(waiting)
    else this.queue.push(waiting)
    this.queuedCommands += commands.length
    this.queuedBytes += bytes
    if (this.scheduled) return
    this.scheduled = true
    // Send just before the Raft host's next round, so that calls that arrived together share an
    // entry.
    this.handle.beforeRound(this.pump)
  }

  private buildOverloadError(tooMany: boolean): SchedulerError {
    const what = tooMany ? `${this.queuedCommands} commands` : `${this.queuedBytes} bytes`
    const max = tooMany ? commandsQueuedMax : bytesQueuedMax
    const limit = tooMany ? 'commandsQueuedMax' : 'bytesQueuedMax'
    const message = `shard ${this.handle.id} has ${what} waiting (limit ${max}); slow down`
    return overloaded(limit, message)
  }

  private readonly pump = (): void => {
    this.scheduled = false
    while (this.queue.length > 0) {
      if (this.inFlight >= entriesInFlightMax) return
      const full = this.queuedCommands >= batchCommandsMax
      const isLeaderCommand = this.queue[0]?.isLeaderCommand === true
      if (this.clientsInFlight > 0 && !full && !isLeaderCommand) return
      const batch = this.takeBatch().filter((waiting) => this.checkDeadline(waiting))
      if (batch.length > 0) this.send(batch)
    }
  }

  /**
   * Returns whether the proposal may still be sent. One whose deadline passed in the queue is
   * rejected here, so its caller can be sure that it had no effect.
   */
  private checkDeadline(waiting: Waiting): boolean {
    if (waiting.deadlineMs > this.clock.monotonicMs()) return true
    waiting.settle(toProposalError(this.handle, { type: 'dropped' }), [])
    return false
  }

  private takeBatch(): Waiting[] {
    let commands = 0
    let bytes = 0
    let count = 0
    for (const waiting of this.queue) {
      if (count > 0 && commands + waiting.commands.length > batchCommandsMax) break
      if (count > 0 && bytes + waiting.bytes > batchBytesMax) break
      commands += waiting.commands.length
      bytes += waiting.bytes
      count += 1
    }
    const taken = this.queue.splice(0, count)
    this.queuedCommands -= commands
    this.queuedBytes -= bytes
    return taken
  }

  private send(batch: readonly Waiting[]): void {
    const commands: CommandFields[] = []
    let deadlineMs = 0
    for (const waiting of batch) {
      for (const command of waiting.commands) commands.push(command)
      deadlineMs = Math.max(deadlineMs, waiting.deadlineMs)
    }
    const payload = this.encode(this.clock.wallMs(), commands)
    const clients = batch.some(({ isLeaderCommand }) => !isLeaderCommand) ? 1 : 0
    this.inFlight += 1
    this.clientsInFlight += clients
    this.handle.propose(payload, deadlineMs, (outcome) => {
      this.inFlight -= 1
      this.clientsInFlight -= clients
      this.settleBatch(batch, outcome)
      if (this.queue.length > 0) this.pump()
    })
  }
  private settleBatch(batch: readonly Waiting[], outcome: ProposalOutcome): void {
    if (outcome.type !== 'applied') {
      const error = toProposalError(this.handle, outcome)
      for (const waiting of batch) waiting.settle(error, [])
      return
    }
    const outcomes = outcome.result as readonly Outcome[]
    let from = 0
    for (const waiting of batch) {
      const until = from + waiting.commands.length
      waiting.settle(undefined, batch.length === 1 ? outcomes : outcomes.slice(from, until))
      from = until
    }
  }
}

function toProposalError(
  { id }: RaftGroupHandle,
  outcome: Exclude<ProposalOutcome, { type: 'applied' }>,
): SchedulerError {
  if (outcome.type === 'dropped') {
    const problem = `shard ${id} dropped the write before it was committed`
    return new SchedulerError('PROPOSAL_DROPPED', `${problem}; nothing happened, try again`)
  }
  if (outcome.type === 'unknown') {
    const problem = `shard ${id} did not confirm the write in time; it may still happen`
    return new SchedulerError('OUTCOME_UNKNOWN', `${problem}: repeat it with the same request_id`)
  }
  const { reason, leader } = outcome
  const advice = `(${reason}); slow down`
  switch (reason) {
    case 'uncommittedLimit':
    case 'proposalQueueFull':
      return overloaded(reason, `shard ${id} has too many writes waiting to be committed ${advice}`)
    case 'logFull':
      return overloaded(
        reason,
        `shard ${id} cannot write its state to disk fast enough ${advice}`,
        1_000,
      )
    default:
      return notLeaderError(id, nodeOf(leader))
  }
}
