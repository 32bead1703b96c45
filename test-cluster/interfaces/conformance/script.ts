// A script injects the faults of one conformance case. For each call that reaches the scripted
// nodes it chooses a step, such as refusing the call or losing its response, and it records the
// call. scripted-node.ts applies the steps to gRPC and REST.

import { systemClock } from '#base/clock'
import type { SchedulerError } from '#engine/kernel/errors'
import { EventLog } from './event-log.ts'

/** Classifies calls by purpose, because clients use different methods for the same purpose. */
export type Kind =
  | 'create'
  /** A worker asks for tasks. */
  | 'lease'
  /** Tasks are on their way to a worker. */
  | 'assignment'
  | 'renew'
  /** A worker says how an attempt has ended. */
  | 'report'
  | 'GetTask'
  | 'ListTasks'
  | 'CancelTask'
  | 'WaitTask'
  | 'CreateSchedule'
  | 'other'

/** The fields that cases look at; a request has many more. */
export interface Request {
  readonly requestId?: string
  readonly requestIds?: readonly string[]
  readonly pageToken?: string
  readonly next?: object | null
  readonly stopping?: boolean
}

export interface SeenCall {
  readonly kind: Kind
  readonly node: number
  readonly request: Request
  /** The arrival time on the monotonic clock. */
  readonly atMs: number
}

export interface Call extends Omit<SeenCall, 'atMs'> {
  /** Passes the call on to the real node, and resolves with its answer. */
  forward(): Promise<object>
  /** Closes the client's connection. */
  cut(): Promise<never>
  /** Responds like a load balancer that has lost its backend, with a plain 502. */
  badGateway(): Promise<never>
}

/** Returns the answer, or throws the SchedulerError to refuse with. */
export type Step = (call: Call) => Promise<object>

export class Script {
  readonly seen = new EventLog<SeenCall>()
  /** The node that the shard map names as the leader. */
  leader = 1
  /**
   * Simulates a network partition: nothing passes in either direction, and no connection closes.
   */
  isPartitioned = false
  private readonly queued = new Map<Kind, Step[]>()
  private readonly standing = new Map<Kind, Step>()

  /** Sets the steps for the next calls of this kind, one step for each call. */
  next(kind: Kind, ...steps: Step[]): void {
    this.queued.set(kind, steps)
  }

  /** Sets the step for all calls of this kind after the steps of `next` are used up. */
  always(kind: Kind, step: Step): void {
    this.standing.set(kind, step)
  }

  calls(kind: Kind): SeenCall[] {
    return this.seen.all.filter((call) => call.kind === kind)
  }

  async waitForCalls(kind: Kind, count = 1): Promise<void> {
    await this.seen.find(`${count} calls of kind ${kind}`, () => this.calls(kind).length >= count)
  }

  /** Records the call and returns its step, or undefined if it should pass unchanged. */
  takeStep({ kind, node, request }: Call): Step | undefined {
    this.seen.add({ kind, node, request, atMs: systemClock.monotonicMs() })
    if (this.isPartitioned) return ignore
    return this.queued.get(kind)?.shift() ?? this.standing.get(kind)
  }
}

export const never = (): Promise<never> => new Promise(() => {})

export const pass: Step = (call) => call.forward()

/** The call is neither applied nor answered. */
export const ignore: Step = never

export const refuse =
  (error: SchedulerError): Step =>
  () =>
    Promise.reject(error)

/** Lets the real node apply the call, but gives the client the result of `instead`. */
export const applyThen =
  (instead: Step): Step =>
  async (call) => {
    await call.forward()
    return await instead(call)
  }

export const cut: Step = (call) => call.cut()

export const badGateway: Step = (call) => call.badGateway()

/** Returns the request id of a single write, even if the client sent it as a batch. */
export function requestIdOf({ request }: SeenCall): string {
  return request.requestIds?.[0] || request.requestId || ''
}
