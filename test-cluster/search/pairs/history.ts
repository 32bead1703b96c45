// A history records what the client, the receiver and the worker observed in one pairwise test
// case. Times are seconds since the start of the case.

import { timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { epochMs } from '#test-cluster/sim/machine-clock'
import type { Case } from './options.ts'

export interface Span {
  readonly from: number
  readonly until: number
}

/** The response that a receiver or handler intends to give. */
export type Answer = 'success' | 'error' | 'refusal' | 'wait' | 'snooze'

/**
 * How an attempt ended, as the application saw it. `cut` means that schedd stopped it.
 * `interrupted` and `unreachable` are caused by a deployment of the application.
 */
export type Ending = Answer | 'timeout' | 'cut' | 'interrupted' | 'unreachable' | 'lost'

export interface Delivery {
  readonly taskId: string
  readonly token: number
  readonly payload: string
  readonly from: number
  until: number
  ending: Ending
}

export interface Callback {
  readonly event: string
  /** The id of the task that the callback reports on. */
  readonly about: string
  readonly at: number
}

export interface Run {
  readonly taskId: string
  /** The requested time of a task, or the nominal time of a schedule's occurrence. */
  readonly due: number
  /** The task as it was last read, or undefined if it was acknowledged but never found. */
  readonly record: MessageOutputs['Task'] | undefined
  /** The record's state and reason, without their enum prefixes. */
  readonly state: string
  readonly reason: string
  readonly life: Span
  readonly deliveries: readonly Delivery[]
  /** True if the task could still be read when the case ended. */
  readonly isKept: boolean
}

export interface History<C extends Case = Case> {
  readonly c: C
  /** Tasks are in creation order, and occurrences in time order. */
  readonly runs: readonly Run[]
  readonly deliveries: readonly Delivery[]
  readonly callbacks: readonly Callback[]
  /** How many finished tasks the queue still had at the end, callbacks included. */
  readonly keptCount: number
  /** The period from the acknowledgement of the case's event until its end. */
  readonly event: Span
  readonly end: number
  /** The warnings about the definitions, each as `CODE field`. */
  readonly warnings: readonly string[]
  /** Maps each request's name to `done`, `existing` or its error code. */
  readonly replies: Readonly<Record<string, string>>
  /** The times at which the queue reported an overdue task. */
  readonly overdue: readonly number[]
  /** The queue's state before the operator resumed it. `scheduleState` is read at the end. */
  readonly queueState: string
  readonly scheduleState: string
}

export function toCaseSeconds(time: WireTimestamp | null | undefined): number {
  return ((timestampMs(time) ?? Infinity) - epochMs) / 1_000
}

export const stripEnumPrefix = (name = ''): string =>
  name.replace(/^[A-Z]+_(STATE|REASON|TYPE)_/, '')
