// What a client, the receiver and the worker saw of one case. Times are seconds since its start.

import { timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { epochMs } from '../sim/machine-clock.ts'
import type { Case } from './options.ts'

export interface Span {
  readonly from: number
  readonly until: number
}

/** What a receiver or handler means to do. */
export type Answer = 'success' | 'error' | 'refusal' | 'wait' | 'snooze'

/** How an attempt ended for it. `cut`: by schedd. `interrupted`, `unreachable`: by its deploy. */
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
  /** The id of a task. */
  readonly about: string
  readonly at: number
}

export interface Run {
  readonly taskId: string
  /** The time that was asked for, or the nominal time. */
  readonly due: number
  /** The last that was read; undefined: it was acknowledged, but never found. */
  readonly record: MessageOutputs['Task'] | undefined
  /** Of the record, without the prefixes of their enums. */
  readonly state: string
  readonly reason: string
  readonly life: Span
  readonly deliveries: readonly Delivery[]
  /** It could still be read when the case ended. */
  readonly isKept: boolean
}

export interface History<C extends Case = Case> {
  readonly c: C
  /** Tasks in the order of their creation, occurrences in that of their times. */
  readonly runs: readonly Run[]
  readonly deliveries: readonly Delivery[]
  readonly callbacks: readonly Callback[]
  /** How many finished tasks the queue still had at the end, callbacks included. */
  readonly keptCount: number
  /** From when the event had been acknowledged until it was over. */
  readonly event: Span
  readonly end: number
  /** `CODE field`, of the definitions. */
  readonly warnings: readonly string[]
  /** By the name of a request: `done`, `existing`, or the code of its refusal. */
  readonly replies: Readonly<Record<string, string>>
  /** When the queue said that a task is overdue. */
  readonly overdue: readonly number[]
  /** The state that the operator found the queue in, and the schedule's at the end. */
  readonly queueState: string
  readonly scheduleState: string
}

export function secondsOf(time: WireTimestamp | null | undefined): number {
  return ((timestampMs(time) ?? Infinity) - epochMs) / 1_000
}

export const bare = (name = ''): string => name.replace(/^[A-Z]+_(STATE|REASON|TYPE)_/, '')
