// Checks the manual's promises about task results and attempts against a test case's history.

import { type Delivery, type History, type Run, toCaseSeconds } from '../history.ts'
import { amounts, type Case } from '../options.ts'
import { judgeLossToPause } from './paused-runs.ts'
import {
  countedAttempts,
  effectiveDueTime,
  mayBeUnreported,
  jitterOf,
  type ManualPromise,
  describeRun,
  expectedOutcome,
  slack,
  timeoutOf,
  waitAfter,
} from './promise.ts'

const reasonsByState: Readonly<Record<string, readonly string[]>> = {
  COMPLETED: ['SUCCEEDED'],
  FAILED: ['MAX_ATTEMPTS', 'MAX_AGE', 'PERMANENT_ERROR', 'TARGET_DISABLED', 'OUTCOME_UNKNOWN'],
  CANCELLED: ['CANCELLED_BY_REQUEST', 'REPLACED', 'SCHEDULE_DELETED'],
  EXPIRED: ['START_DEADLINE'],
}

/** Yields each pair of consecutive attempts, with their run and the index of the first. */
function* consecutiveAttempts({ runs }: History): Iterable<[Run, Delivery, Delivery, number]> {
  for (const run of runs) {
    for (const [at, next] of run.deliveries.slice(1).entries()) {
      yield [run, run.deliveries[at] ?? next, next, at]
    }
  }
}

/** Returns true if the case's options and the attempts justify the run's failure reason. */
function mayFail(h: History, run: Run): boolean {
  const { c } = h
  const last = run.deliveries.at(-1)
  const inDoubt = run.deliveries.some((one) => mayBeUnreported(h, one))
  const isOnce = c.guarantee === 'AT_MOST_ONCE'
  if (run.reason === 'TARGET_DISABLED') return c.rule === 'DISABLE_TARGET'
  if (last === undefined) return run.reason === 'MAX_AGE' && c.maxAge > 0
  const sequel = expectedOutcome(c, last)
  switch (run.reason) {
    case 'PERMANENT_ERROR':
      return last.ending === 'refusal' || (c.rule === 'FAIL' && (sequel === 'failed' || inDoubt))
    case 'OUTCOME_UNKNOWN':
      return isOnce && (inDoubt || ['timeout', 'interrupted', 'cut'].includes(last.ending))
    case 'MAX_AGE': {
      const [, most] = waitAfter(h, run, run.deliveries.length - 1)
      const isTooOld = run.life.until + most > effectiveDueTime(h, run) + c.maxAge
      return c.maxAge > 0 && isTooOld && (sequel !== 'done' || inDoubt)
    }
    default: {
      const made = inDoubt ? run.deliveries : countedAttempts(c, run.deliveries)
      return made.length >= (isOnce ? 1 : effectiveMaxAttempts(c))
    }
  }
}

export const attemptPromises: readonly ManualPromise[] = [
  {
    name: 'one result',
    cites: ['docs/concepts.md', 'A task has one final result'],
    *judge(h) {
      for (const run of h.runs) {
        const { state, reason, deliveries } = run
        const isKnown = state === 'SKIPPED' || reasonsByState[state]?.includes(reason) === true
        yield [isKnown, `${describeRun(run)} is ${state || 'not found'} (${reason})`]
        const done = deliveries.filter((one) => expectedOutcome(h.c, one) === 'done')
        const isSure = state !== 'CANCELLED' && done.some((one) => !mayBeUnreported(h, one))
        if (isSure) yield [state === 'COMPLETED', `${describeRun(run)} succeeded, but is ${state}`]
        if (state === 'COMPLETED') yield [done.length > 0, `${describeRun(run)} never succeeded`]
        if (state === 'SKIPPED' || state === 'EXPIRED') {
          yield [deliveries.length === 0, `${describeRun(run)} is ${state}, but was delivered`]
        }
      }
    },
  },
  {
    name: 'no repetition',
    cites: ['docs/concepts.md', 'only if schedd did not learn of the success in time'],
    *judge(h) {
      for (const run of h.runs) {
        const final = run.deliveries.slice(0, -1).find((one) => {
          const isLost = mayBeUnreported(h, one) && h.c.guarantee !== 'AT_MOST_ONCE'
          return !isLost && ['done', 'failed'].includes(expectedOutcome(h.c, one))
        })
        yield [
          final === undefined,
          `${describeRun(run)} was tried again after its ${final?.ending}`,
        ]
      }
      for (const [run, last, next] of consecutiveAttempts(h)) {
        yield [next.token > last.token, `${describeRun(run)} has a token that did not grow`]
        yield [next.from >= last.until, `${describeRun(run)} ran beside itself at ${next.from}`]
      }
    },
  },
  {
    name: 'the attempts asked for',
    cites: ['proto/sched/v1/policy.proto', 'The task fails as soon as it reaches either'],
    *judge(h) {
      const { c } = h
      for (const run of h.runs) {
        const counted = countedAttempts(c, run.deliveries).filter(
          (one) => !mayBeUnreported(h, one),
        ).length
        if (effectiveMaxAttempts(c) < Infinity)
          yield [counted <= effectiveMaxAttempts(c), `${describeRun(run)} had ${counted}`]
        if (run.state !== 'FAILED') continue
        yield [mayFail(h, run), `${describeRun(run)} failed too soon, as ${run.reason}`]
      }
    },
  },
  {
    name: 'the maximum age',
    cites: ['proto/sched/v1/policy.proto', 'How long the task is retried'],
    *judge(h) {
      if (h.c.maxAge === 0) return
      for (const [run, last, next, at] of consecutiveAttempts(h)) {
        if (expectedOutcome(h.c, last) === 'free' || mayBeUnreported(h, last)) continue
        const snoozes = run.deliveries.filter(({ ending }) => ending === 'snooze')
        const ages = [
          run.deliveries[0]?.from ?? 0,
          ...snoozes.map(({ until }) => until + amounts.askedWait),
        ]
        const planned = last.until + waitAfter(h, run, at)[0]
        const isYoung = planned <= Math.max(...ages) + h.c.maxAge + slack
        yield [isYoung, `${describeRun(run)} was retried after ${planned}, beyond its age`]
        // A retry that is due at the very end has two seconds to be dispatched.
        const isInTime = next.from <= Math.max(...ages) + h.c.maxAge + 2 + slack
        yield [isInTime, `${describeRun(run)} was held up, and still retried at ${next.from}`]
      }
    },
  },
  {
    name: 'waits between attempts',
    cites: ['docs/guides/tasks.md', 'The wait starts at one second and doubles'],
    *judge(h) {
      for (const [run, last, next, at] of consecutiveAttempts(h)) {
        const [waited, [least]] = [next.from - last.until, waitAfter(h, run, at)]
        const text = `${describeRun(run)} waited ${waited} s after its ${last.ending}, not ${least}`
        yield [waited >= least - slack, text]
      }
    },
  },
  {
    name: 'the attempt timeout',
    cites: ['docs/guides/tasks.md', 'An attempt times out after 30 seconds unless'],
    *judge({ c, deliveries }) {
      for (const { from, until, ending } of deliveries) {
        const over = until - from - timeoutOf(c)
        const isRight = ending === 'timeout' ? Math.abs(over) <= slack : over <= slack
        yield [isRight, `the attempt at ${from} ended ${ending} at ${until}`]
      }
    },
  },
  {
    name: 'the start deadline',
    cites: ['docs/guides/tasks.md', 'expires a task that could not start in time'],
    *judge(h) {
      const { startDeadline } = h.c
      for (const run of h.runs) {
        const deadline = effectiveDueTime(h, run) + (startDeadline || Infinity)
        const [first] = run.deliveries
        const isInTime = (first?.from ?? 0) <= deadline + jitterOf(h.c) + slack
        if (startDeadline > 0) yield [isInTime, `${describeRun(run)} started at ${first?.from}`]
        if (run.state !== 'EXPIRED') continue
        yield [
          run.life.until >= deadline - slack,
          `${describeRun(run)} expired at ${run.life.until}`,
        ]
      }
    },
  },
  {
    name: 'cancel and update are final',
    cites: ['docs/concepts.md', 'no attempt starts with its old definition'],
    *judge({ c, runs, event }) {
      const isUpdate = c.event.includes('update')
      if (c.event !== 'cancel' && !isUpdate) return
      const answered = event.until
      for (const run of runs) {
        const later = run.deliveries.filter(({ from }) => from > answered + slack)
        const old = later.filter(({ payload }) => !isUpdate || payload !== 'updated')
        yield [old.length === 0, `${describeRun(run)} started as it was, at ${old[0]?.from}`]
      }
    },
  },
  {
    name: 'callbacks',
    cites: ['docs/guides/tasks.md', 'neither lost nor created twice'],
    *judge(h) {
      const ends = { COMPLETED: 'SUCCESS', FAILED: 'DEAD_LETTER', CANCELLED: 'CANCELLED' }
      const eventOf: Record<string, string> = { ...ends, EXPIRED: 'MISSED', SKIPPED: 'MISSED' }
      for (const run of h.c.callbacks ? h.runs : []) {
        const events = h.callbacks.filter(({ about }) => about === run.taskId).map((e) => e.event)
        const told = events.filter((event) => Object.values(eventOf).includes(event)).join()
        const expected = judgeLossToPause(h, run).map((is) => (is ? '' : eventOf[run.state]))
        // A dead letter that is cancelled has told of its failure, and tells of nothing more.
        if (run.state === 'CANCELLED' && h.c.event === 'cancel') expected.push('DEAD_LETTER')
        yield [expected.includes(told), `${describeRun(run)} is ${run.state}, and told "${told}"`]
        const isUnclear = (one: Delivery): boolean =>
          mayBeUnreported(h, one) || one.ending === 'cut'
        if (run.deliveries.some(isUnclear) || run.state !== 'COMPLETED') continue
        const failed = countedAttempts(h.c, run.deliveries).length - 1
        const failures = events.filter((event) => event === 'ATTEMPT_FAILURE').length
        yield [failures === failed, `${describeRun(run)} told ${failures} of ${failed} failures`]
      }
    },
  },
  {
    name: 'retention by age',
    cites: ['docs/guides/tasks.md', 'A finished task stays readable for seven days by default'],
    *judge({ c, runs, end }) {
      const ofDeadLetters = { age: amounts.deadLetterAge, disabled: 60 }
      for (const run of runs) {
        const isShort =
          c.retention === 'age' || (c.retention === 'age of completed' && run.state === 'COMPLETED')
        const isSpecial = run.state === 'FAILED' && c.deadLetters in ofDeadLetters
        const isCapped = c.retention === 'count' || c.deadLetters === 'DROP_OLDEST'
        if (run.state === 'FAILED' && !isShort && !isSpecial) {
          yield [!run.record?.expireTime, `${describeRun(run)} expires, and nobody has set that`]
          if (!isCapped) yield [run.isKept, `${describeRun(run)} was removed`]
          continue
        }
        const general = isShort ? amounts.retainedAge : 7 * 86_400
        const age = isSpecial ? ofDeadLetters[c.deadLetters as 'age'] : general
        const endedAt = toCaseSeconds(run.record?.endTime)
        const kept = toCaseSeconds(run.record?.expireTime) - endedAt
        yield [Math.abs(kept - age) < slack, `${describeRun(run)} is kept ${kept} s, not ${age}`]
        if (endedAt + age + 2 < end) yield [!run.isKept, `${describeRun(run)} is still there`]
        if (!isCapped && endedAt + age - 2 > end)
          yield [run.isKept, `${describeRun(run)} was removed too early`]
      }
    },
  },
]

function effectiveMaxAttempts({ maxAttempts, backoff }: Case): number {
  return maxAttempts || (backoff === 'listed' ? 3 : Infinity)
}
