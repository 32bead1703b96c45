// Records a simulated client's history (story) of one schedule: every change with its outcome, and
// every run that it requested. It also evaluates the schedule's rule second by second. It shares no
// code with engine/schedule, because it is the reference for testing that code.

import type { WriteOutcome } from './history.ts'
import { epochMs } from './machine-clock.ts'

/** A simplified schedule specification. */
export type Rule =
  | { readonly type: 'interval'; readonly everyS: number; readonly phaseS: number }
  /** Fires at these seconds of every minute, or only of even or odd minutes. */
  | {
      readonly type: 'cron'
      readonly seconds: readonly number[]
      readonly minutes?: 'even' | 'odd'
    }

export type Overlap =
  'SKIP' | 'BUFFER_ONE' | 'BUFFER_ALL' | 'CANCEL_OTHER' | 'TERMINATE_OTHER' | 'ALLOW_ALL'

export type Catchup = 'SKIP' | 'ONCE' | 'ALL'

interface TimedRequest {
  readonly invokedMs: number
  answeredMs: number
  outcome: WriteOutcome
}

/** A creation or update, which is certain to be in force once it has been answered. */
export interface DefinitionChange extends TimedRequest {
  readonly rule: Rule
  readonly body: string
}

export interface PauseChange extends TimedRequest {
  readonly type: 'pause' | 'resume'
  /** If true, a resume treats the occurrences during the pause as missed. */
  readonly catchUp: boolean
}

export interface BackfillRun extends TimedRequest {
  readonly fromMs: number
  readonly untilMs: number
}

export interface TriggerRun extends TimedRequest {
  /** The key of the run's task, or '' if no response arrived. */
  key: string
}

export interface ScheduleStory {
  readonly key: string
  readonly overlap: Overlap
  readonly catchup: Catchup
  readonly graceMs: number
  /** The definitions in order, starting with the creation. */
  readonly definitions: DefinitionChange[]
  readonly pauses: PauseChange[]
  readonly triggers: TriggerRun[]
  readonly backfills: BackfillRun[]
  deletion: TimedRequest | undefined
  /** All occurrences up to this time are known to have ended. */
  checkedMs: number
}

/** Returns true if the rule fires at this Unix time. */
export function hasSecond(rule: Rule, second: number): boolean {
  if (rule.type === 'interval') return (second - rule.phaseS) % rule.everyS === 0
  const minute = Math.floor(second / 60) % 60
  if (rule.minutes !== undefined && minute % 2 !== (rule.minutes === 'odd' ? 1 : 0)) return false
  return rule.seconds.includes(second % 60)
}

export function toScheduleSpec(rule: Rule): object {
  if (rule.type === 'interval') {
    const every = { seconds: String(rule.everyS), nanos: 0 }
    return { intervals: [{ every, phase: { seconds: String(rule.phaseS), nanos: 0 } }] }
  }
  const minutes = rule.minutes === undefined ? '*' : rule.minutes === 'even' ? '*/2' : '1-59/2'
  return { cron: [`${rule.seconds.join(',')} ${minutes} * * * *`] }
}

/** Returns the first whole Unix second at or after the simulation time `trueMs`. */
export function firstSecond(trueMs: number): number {
  return Math.ceil((epochMs + trueMs) / 1_000)
}

export function trueMsOf(second: number): number {
  return second * 1_000 - epochMs
}

/** Builds a run's key, such as `key@20260301T000005.000Z`, independently of the engine's code. */
export function nameOfRun(key: string, trueMs: number): string {
  const text = new Date(epochMs + trueMs).toISOString()
  return `${key}@${text.replaceAll('-', '').replaceAll(':', '')}`
}

/** Returns true if the outcome of some change is not known. */
export function hasUnknownChange(story: ScheduleStory): boolean {
  const { definitions, pauses, deletion } = story
  return [...definitions, ...pauses, ...(deletion === undefined ? [] : [deletion])].some(
    ({ outcome }) => outcome === 'unknown' || outcome === 'pending',
  )
}
