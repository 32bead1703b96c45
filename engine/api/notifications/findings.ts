// Adds up the shards' answers, and finds the queues and schedules that meet a rule's conditions.

import { compareText } from '#base/order'
import type { Condition, RuleMessage, Subject } from '#engine/catalog/notification-records'
import { oneLine } from '#engine/delivery/notifications/notification'
import { durationMs } from '#engine/kernel/wire-time'
import type { PausedGroup, ShardConditions } from '#engine/scheduler/stats/shard-conditions'
import { idOf, namespaceOf } from '#machine'
import { spanWords } from '../service/time-words.ts'
import { ruleLimits } from './rule-input.ts'

/** Queues or schedules that one message names; the others are counted. */
export const subjectsNamedMax = 10
/** Characters of what a message says about one of them. */
const detailCharsMax = 200

/** What a round has found for one condition of one rule. */
export interface Finding {
  /** The worst of them. */
  readonly subjects: readonly Subject[]
  readonly subjectCount: number
  readonly weight: number
  /** Of all queues with failing receivers, the one condition that depends on the round before. */
  readonly ids: ReadonlySet<string>
  /** False: there may be more, so finding none proves nothing. */
  readonly isComplete: boolean
}

interface QueueSums {
  readonly id: string
  dead: number
  retrying: number
  started: number
  failed: number
  lateMs: number
  blockedHost: string
  readonly paused: PausedGroup[]
}

interface Match {
  readonly id: string
  readonly weight: number
  /** Only the few that are named need words. */
  readonly detail: () => string
}

export const conditionField = {
  DEAD_LETTERS: 'deadLetters',
  FAILING_RECEIVERS: 'failingReceivers',
  LATE_TASKS: 'lateTasks',
  PAUSED_SCHEDULES: 'pausedSchedules',
} as const satisfies Record<Condition, keyof RuleMessage>

export class Observation {
  readonly hasAllShards: boolean
  private readonly hasAllPaused: boolean
  private readonly unseenLateMs: number
  private readonly byKey = new Map<string, QueueSums>()
  private readonly namespaces = new Map<string, Map<string, QueueSums>>()

  /** Undefined stands for a shard that did not answer. */
  constructor(answers: readonly (ShardConditions | undefined)[]) {
    this.hasAllShards = !answers.includes(undefined)
    this.hasAllPaused = answers.every((answer) => answer?.hasAllPaused)
    this.unseenLateMs = Math.max(...answers.map((answer) => answer?.unseenLateMs ?? 0))
    for (const answer of answers) if (answer !== undefined) this.add(answer)
  }

  /** `wasFound`: whether the queue met the condition in the round before. */
  find(rule: RuleMessage, condition: Condition, wasFound: (id: string) => boolean): Finding {
    const all = this.namespaces.get(rule.namespace)
    const queues =
      rule.queue === '' ? [...(all?.values() ?? [])] : [all?.get(rule.queue) ?? []].flat()
    if (condition === 'PAUSED_SCHEDULES') return pausedIn(queues, rule, this.hasAllPaused)
    const mayMissLate = condition === 'LATE_TASKS' && this.unseenLateMs > lateAfterMsOf(rule)
    const match = matchers[condition]
    const matches = queues
      .map((queue) => match(queue, rule, wasFound))
      .filter((found) => found !== undefined)
    return {
      subjects: worstOf(matches),
      subjectCount: matches.length,
      weight: matches.reduce((sum, { weight }) => sum + weight, 0),
      ids: new Set(condition === 'FAILING_RECEIVERS' ? matches.map(({ id }) => id) : []),
      isComplete: this.hasAllShards && !mayMissLate,
    }
  }

  private add({ queues, paused }: ShardConditions): void {
    for (const [key, dead, retrying, started, failed, lateMs, blockedHost] of queues) {
      const sums = this.sumsOf(key)
      sums.dead += dead
      sums.retrying += retrying
      sums.started += started
      sums.failed += failed
      sums.lateMs = Math.max(sums.lateMs, lateMs)
      sums.blockedHost ||= blockedHost
    }
    for (const group of paused) this.sumsOf(group.queue).paused.push(group)
  }

  private sumsOf(key: string): QueueSums {
    const known = this.byKey.get(key)
    if (known !== undefined) return known
    const [namespace, id] = [namespaceOf(key), idOf(key)]
    let queues = this.namespaces.get(namespace)
    if (queues === undefined) this.namespaces.set(namespace, (queues = new Map()))
    const sums: QueueSums = {
      id,
      dead: 0,
      retrying: 0,
      started: 0,
      failed: 0,
      lateMs: 0,
      blockedHost: '',
      paused: [],
    }
    queues.set(id, sums)
    this.byKey.set(key, sums)
    return sums
  }
}

type Matcher = (
  queue: QueueSums,
  rule: RuleMessage,
  wasFound: (id: string) => boolean,
) => Match | undefined

const matchers: Readonly<Record<Exclude<Condition, 'PAUSED_SCHEDULES'>, Matcher>> = {
  DEAD_LETTERS({ id, dead }, { deadLetters }) {
    if (dead < (deadLetters?.minCount || 1)) return undefined
    return { id, weight: dead, detail: () => counted(dead, 'dead letter') }
  },

  FAILING_RECEIVERS({ id, started, failed, retrying, blockedHost }, rule, wasFound) {
    const minFailures = rule.failingReceivers?.minFailures || ruleLimits.failuresDefault
    const minPercent = rule.failingReceivers?.minPercent || ruleLimits.failurePercentDefault
    // An attempt that fails now may have started before this minute.
    const attempts = Math.max(started, failed)
    const isMostlyFailing = failed * 100 >= attempts * minPercent
    const isFailing = failed >= minFailures && isMostlyFailing
    // Backoff makes failures rare long before the receiver is well again.
    const isUnproven = retrying > 0 && isMostlyFailing && wasFound(id)
    if (!isFailing && !isUnproven && blockedHost === '') return undefined
    const detail = (): string =>
      [
        blockedHost !== '' && `${blockedHost} does not answer`,
        failed > 0 && `${failed} of ${counted(attempts, 'attempt')} failed in the last minute`,
        retrying > 0 && `${counted(retrying, 'task')} waiting for a retry`,
      ]
        .filter(Boolean)
        .join('; ')
    return { id, weight: failed, detail }
  },

  LATE_TASKS({ id, lateMs }, rule) {
    if (lateMs <= lateAfterMsOf(rule)) return undefined
    const detail = (): string => `a task has been due for ${spanWords(lateMs - (lateMs % 1_000))}`
    return { id, weight: lateMs, detail }
  },
}

function lateAfterMsOf({ lateTasks }: RuleMessage): number {
  return durationMs(lateTasks?.lateAfter) ?? ruleLimits.lateAfterMsDefault
}

function pausedIn(queues: readonly QueueSums[], rule: RuleMessage, isComplete: boolean): Finding {
  const groups = queues
    .flatMap(({ paused }) => paused)
    .filter(({ isAutomatic }) => isAutomatic || rule.pausedSchedules?.includeManual === true)
  const matches = groups.flatMap(({ named, isAutomatic }) =>
    named.map(({ id, reason }): Match => {
      const cause = isAutomatic ? 'paused itself' : 'paused by a user'
      const detail = (): string => (reason === '' ? cause : `${cause} (${reason})`)
      return { id, weight: Number(isAutomatic), detail }
    }),
  )
  const subjectCount = groups.reduce((sum, { count }) => sum + count, 0)
  return { subjects: worstOf(matches), subjectCount, weight: 0, ids: new Set(), isComplete }
}

/** Selects instead of sorting: there may be thousands of matches, for each of many rules. */
function worstOf(matches: readonly Match[]): Subject[] {
  const order = (a: Match, b: Match): number => b.weight - a.weight || compareText(a.id, b.id)
  const worst: Match[] = []
  for (const match of matches) {
    const last = worst[subjectsNamedMax - 1]
    if (last !== undefined && order(match, last) >= 0) continue
    worst.splice(worst.findLastIndex((known) => order(known, match) < 0) + 1, 0, match)
    if (worst.length > subjectsNamedMax) worst.pop()
  }
  return worst.map(({ id, detail }) => ({ id, detail: oneLine(detail(), detailCharsMax) }))
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
