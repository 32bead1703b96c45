// One attempt of an executor's session (executor-session.ts), from its start to its report. A peak
// has thousands of these in flight, so it is a single object, without closures of its own.

import type { RaftGroupId } from '#base/brand'
import type { Attempt, AttemptReport, Executor, RunningAttempt } from '#engine/delivery/attempt'
import type { ConnectionTicket, HostConnections } from '#engine/delivery/host-connections'
import type { AttemptRules } from '#engine/delivery/retry-rules'
import { hostOfTask } from '#engine/shard/task-host'
import type { TaskRecord } from '#machine'

export type Done = (report: AttemptReport) => void

/** An attempt for which this node has the lease. */
export interface Sending {
  readonly group: RaftGroupId
  readonly task: TaskRecord
  readonly attempt: Attempt
  /** If a peer has offered the attempt to this node, the nodes that have tried it in vain. */
  readonly failedNodes: readonly number[] | undefined
  /** Sends it from this node. */
  send(done: Done): RunningAttempt
}

/** What all attempts of a session share. */
export interface RunOptions {
  readonly group: RaftGroupId
  readonly executor: Pick<Executor, 'start'>
  /** The connection limits per host. If this is absent, the executor's default applies. */
  readonly connections?: HostConnections
}

export class AttemptRun implements Sending {
  readonly task: TaskRecord
  readonly attempt: Attempt
  readonly rules: AttemptRules
  failedNodes: Sending['failedNodes']
  /** It is set once the attempt has begun, here or with an offer to a peer. */
  running: RunningAttempt | undefined
  /** True once the attempt has lost its lease. Its result is then reported only if it succeeds. */
  isRevoked = false
  isAwaited = false
  readonly #options: RunOptions
  #ticket: ConnectionTicket | undefined

  constructor(options: RunOptions, task: TaskRecord, attempt: Attempt, rules: AttemptRules) {
    this.#options = options
    this.task = task
    this.attempt = attempt
    this.rules = rules
  }

  get group(): RaftGroupId {
    return this.#options.group
  }

  /** The fencing token; all tasks of one grant share it. */
  get token(): number {
    return this.attempt.token
  }

  send(done: Done): RunningAttempt {
    const { attempt } = this
    if (attempt.webhook === undefined) return this.#sendMessage(done)
    const { executor, connections } = this.#options
    this.#ticket = connections?.begin(hostOfTask(this.task))
    const connectionsMax = this.#ticket?.ownLimit
    return executor.start(
      connectionsMax === undefined ? attempt : { ...attempt, connectionsMax },
      done,
    )
  }

  #sendMessage(done: Done): RunningAttempt {
    return this.#options.executor.start(this.attempt, (report) => {
      // If a peer takes over the failed attempt, this report never reaches `end`.
      this.#recordLeaders(report)
      done(report)
    })
  }

  cut(why: string): void {
    this.running?.cut(why)
  }

  /** Takes the final report, after the retry rules have been applied. */
  end(report: AttemptReport): void {
    if (this.#ticket !== undefined) this.#options.connections?.end(this.#ticket, report)
    this.#recordLeaders(report)
  }

  /** Without a Kafka topic's leaders, one failing partition would hold back the whole topic. */
  #recordLeaders({ leaders }: AttemptReport): void {
    const destination = this.attempt.message?.destination
    if (leaders !== undefined && destination?.type === 'KAFKA')
      this.#options.connections?.recordLeaders(hostOfTask(this.task), destination.topic, leaders)
  }
}
