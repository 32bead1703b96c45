// A problem as the server finds it, the criteria that decide what is one, and common wording.

import { defaultNamespace } from '#engine/kernel/default-names'
import type { FailureSample } from '#engine/scheduler/stats/failure-samples'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { spanWords } from '../service/time-words.ts'

type Unprefixed<Name> = Name extends `PROBLEM_KIND_${infer Kind}` ? Kind : never
export type ProblemKind = Exclude<Unprefixed<MessageOutputs['Problem']['kind']>, 'UNSPECIFIED'>

/** The gravest first. */
export const severities = ['CRITICAL', 'ERROR', 'WARNING'] as const
export type ProblemSeverity = (typeof severities)[number]

export interface Problem {
  /** '': the cluster. */
  readonly namespace: string
  readonly id: string
  readonly kind: ProblemKind
  readonly severity: ProblemSeverity
  readonly subjectKind:
    | 'queue'
    | 'schedule'
    | 'receiver'
    | 'worker'
    | 'rule'
    | 'namespace'
    | 'cluster'
  readonly subject: string
  readonly queue?: string
  readonly count: number
  readonly sinceMs?: number | undefined
  readonly sample?: FailureSample | undefined
  /** Problems that explain this one if they exist, each by its `keyOf`. */
  readonly causes?: readonly string[]
  /** Ranks it among the subjects of an alert. Default: `count`. */
  readonly weight?: number
  /** Of a problem that sums up schedules: those that have no problem of their own. */
  readonly unnamedCount?: number
  /** Only the few that are shown need words. */
  readonly words: () => Words
}

export interface Words {
  readonly title: string
  readonly detail?: string
  readonly remedy: string
  /** Without `schedctl` and the namespace. */
  readonly command: string
  /** What an alert says after the name of the subject. */
  readonly brief?: string
}

/** The list has its own; a notification rule replaces those of its conditions. */
export interface Criteria {
  readonly deadLettersMin: number
  /** Failed attempts of a queue in the last minute, and their share of its attempts. */
  readonly failuresMin: number
  readonly failurePercentMin: number
  /** Whether a queue is known to have failed before that minute. Absent: its retries tell. */
  readonly wasFailing?: (queue: string) => boolean
  /** Absent: the queue's `overdue_after`, or the forecast's default. */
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

export const keyOf = ({ namespace, id }: Pick<Problem, 'namespace' | 'id'>): string =>
  joinKey(namespace, id)

export function commandOf({ namespace }: Problem, { command }: Words): string {
  const isImplied = namespace === '' || namespace === defaultNamespace
  return `schedctl ${isImplied ? '' : `-n ${namespace} `}${command}`
}

export function counted(count: number, one: string, several = `${one}s`): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : several}`
}

/** Rounded down to the second largest unit: `2 hours 14 minutes`. */
export function roughSpan(ms: number): string {
  const unitMs = ms >= 86_400_000 ? 3_600_000 : ms >= 3_600_000 ? 60_000 : 1_000
  return spanWords(ms - (ms % unitMs))
}

/** Names that a sentence has room for. */
export const namedMax = 3

/** Such as `a, b, c and 7 more`. */
export function namesOf(names: readonly string[], count = names.length): string {
  const named = names.slice(0, namedMax)
  const more = count > named.length ? [`${(count - named.length).toLocaleString('en')} more`] : []
  return new Intl.ListFormat('en-GB').format([...named, ...more])
}

export const sentences = (...parts: readonly (string | false | undefined)[]): string =>
  parts.filter(Boolean).join(' ')
