// Defines a problem, which is something that needs an operator's attention, such as dead letters or
// a late queue. This file also has the thresholds for reporting problems, and helpers that format
// their text.

import { defaultNamespace } from '#engine/kernel/default-names'
import type { FailureSample } from '#engine/shard/stats/failure-samples'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { describeDuration } from '../service/time-words.ts'

type Unprefixed<Name> = Name extends `PROBLEM_KIND_${infer Kind}` ? Kind : never
export type ProblemKind = Exclude<Unprefixed<MessageOutputs['Problem']['kind']>, 'UNSPECIFIED'>

/** The severities, from most to least severe. */
export const severities = ['CRITICAL', 'ERROR', 'WARNING'] as const
export type ProblemSeverity = (typeof severities)[number]

export interface Problem {
  /** The affected namespace, or '' for a cluster-wide problem. */
  readonly namespace: string
  readonly id: string
  readonly kind: ProblemKind
  readonly severity: ProblemSeverity
  readonly subjectKind:
    | 'queue'
    | 'schedule'
    | 'calendar'
    | 'receiver'
    | 'worker'
    | 'application'
    | 'rule'
    | 'namespace'
    | 'cluster'
  readonly subject: string
  readonly queue?: string
  readonly count: number
  readonly sinceMs?: number | undefined
  readonly sample?: FailureSample | undefined
  /**
   * The keys of problems that could cause this one. The list hides this one if any of them exists.
   */
  readonly causes?: readonly string[]
  /** Ranks the problem within an alert's message, highest first. It defaults to `count`. */
  readonly weight?: number
  /** If this problem summarizes many schedules, the number that are not reported individually. */
  readonly unnamedCount?: number
  /** Builds the text for users. It is lazy because only a few problems are ever displayed. */
  readonly words: () => ProblemText
}

export interface ProblemText {
  readonly title: string
  readonly detail?: string
  readonly remedy: string
  /** A suggested command, without the leading `schedctl` and the namespace flag. */
  readonly command: string
  /** The short description that follows the subject's name in an alert. */
  readonly brief?: string
}

/**
 * The thresholds for reporting a problem. The problem list uses `listCriteria`, and each
 * notification rule supplies its own.
 */
export interface Criteria {
  readonly deadLettersMin: number
  /**
   * A queue is failing if its failed attempts in the last minute reach both this number and
   * `failurePercentMin` of its attempts.
   */
  readonly failuresMin: number
  readonly failurePercentMin: number
  /**
   * Returns whether a queue was already failing before the last minute. If absent, that is inferred
   * from the queue's retrying tasks.
   */
  readonly wasFailing?: (queue: string) => boolean
  /**
   * The delay at which a task is late. It defaults to the queue's `overdue_after`, or one minute.
   */
  readonly lateAfterMs?: number
  readonly missedWithinMs: number
  readonly ignoresOverlap: boolean
  readonly includesManualPauses: boolean
}

export const listCriteria: Criteria = {
  deadLettersMin: 1,
  failuresMin: 5,
  failurePercentMin: 50,
  missedWithinMs: Infinity,
  ignoresOverlap: false,
  includesManualPauses: false,
}

export const problemKey = ({ namespace, id }: Pick<Problem, 'namespace' | 'id'>): string =>
  joinKey(namespace, id)

export function formatCommand({ namespace }: Problem, { command }: ProblemText): string {
  const isImplied = namespace === '' || namespace === defaultNamespace
  return `schedctl ${isImplied ? '' : `-n ${namespace} `}${command}`
}

export function formatCount(count: number, one: string, several = `${one}s`): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : several}`
}

/** Formats a duration, rounded down to two units, such as `2 hours 14 minutes`. */
export function formatRoughDuration(ms: number): string {
  const unitMs = ms >= 86_400_000 ? 3_600_000 : ms >= 3_600_000 ? 60_000 : 1_000
  return describeDuration(ms - (ms % unitMs))
}

/** The maximum number of names that a sentence lists. */
export const namedMax = 3

/** Formats a list of names, such as `a, b, c and 7 more`. */
export function formatNames(names: readonly string[], count = names.length): string {
  const named = names.slice(0, namedMax)
  const more = count > named.length ? [`${(count - named.length).toLocaleString('en')} more`] : []
  return new Intl.ListFormat('en-GB').format([...named, ...more])
}

export const joinSentences = (...parts: readonly (string | false | undefined)[]): string =>
  parts.filter(Boolean).join(' ')

/** Returns when the newest dead letter of these problems failed, or 0 if that is not known. */
export function findNewestDeadLetterMs(problems: readonly Problem[]): number {
  const ofDead = problems.filter(({ kind }) => kind === 'DEAD_LETTERS')
  return ofDead.reduce((ms, { sample }) => Math.max(ms, sample?.atMs ?? 0), 0)
}
