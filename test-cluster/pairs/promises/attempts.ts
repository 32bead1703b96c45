// Checks the manual's promises about task results and attempts against a test case's history.

import { type Delivery, type History, type Run, secondsOf } from '../history.ts'
import { amounts, type Case } from '../options.ts'
import {
  countedOf,
  dueOf,
  isInDoubt,
  jitterOf,
  type ManualPromise,
  nameOf,
  sequelOf,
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
function* successions({ runs }: History): Iterable<[Run, Delivery, Delivery, number]> {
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
  const inDoubt = run.deliveries.some((one) => isInDoubt(h, one))
  const isOnce = c.guarantee === 'AT_MOST_ONCE'
  if (run.reason === 'TARGET_DISABLED') return c.rule === 'DISABLE_TARGET'
  if (last === undefined) return run.reason === 'MAX_AGE' && c.maxAge > 0
  const sequel = sequelOf(c, last)
  switch (run.reason) {
    case 'PERMANENT_ERROR':
      return last.ending === 'refusal' || (c.rule === 'FAIL' && (sequel === 'failed' || inDoubt))
    case 'OUTCOME_UNKNOWN':
      return isOnce && (inDoubt || ['timeout', 'interrupted', 'cut'].includes(last.ending))
    case 'MAX_AGE': {
      const [, most] = waitAfter(h, run, run.deliveries.length - 1)
      const isTooOld = run.life.until + most > dueOf(h, run) + c.maxAge
      return c.maxAge > 0 && isTooOld && (sequel !== 'done' || inDoubt)
    }
    default: {
      const made = inDoubt ? run.deliveries : countedOf(c, run.deliveries)
      return made.length >= (isOnce ? 1 : attemptsOf(c))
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
        yield [isKnown, `${nameOf(run)} is ${state || 'not found'} (${reason})`]
        const done = deliveries.filter((one) => sequelOf(h.c, one) === 'done')
        const isSure = state !== 'CANCELLED' && done.some((one) => !isInDoubt(h, one))
        if (isSure) yield [state === 'COMPLETED', `${nameOf(run)} succeeded, but is ${state}`]
        if (state === 'COMPLETED') yield [done.length > 0, `${nameOf(run)} never succeeded`]
        if (state === 'SKIPPED' || state === 'EXPIRED') {
          yield [deliveries.length === 0, `${nameOf(run)} is ${state}, but was delivered`]
        }
      }
    },
  },
  {
    name: 'no repetition',
    cites: ['docs/concepts.md', 'only if nobody who can reach the majority knows its outcome'],
    *judge(h) {
      for (const run of h.runs) {
        const final = run.deliveries.slice(0, -1).find((one) => {
          const isLost = isInDoubt(h, one) && h.c.guarantee !== 'AT_MOST_ONCE'
          return !isLost && ['done', 'failed'].includes(sequelOf(h.c, one))
        })
        yield [final === undefined, `${nameOf(run)} was tried again after its ${final?.ending}`]
      }
      for (const [run, last, next] of successions(h)) {
        yield [next.token > last.token, `${nameOf(run)} has a token that did not grow`]
        yield [next.from >= last.until, `${nameOf(run)} ran beside itself at ${next.from}`]
      }
    },
  },
  {
    name: 'the attempts asked for',
    cites: ['proto/sched/v1/policy.proto', 'The task fails as soon as it reaches either'],
    *judge(h) {
      const { c } = h
      for (const run of h.runs) {
        const counted = countedOf(c, run.deliveries).filter((one) => !isInDoubt(h, one)).length
        if (attemptsOf(c) < Infinity)
          yield [counted <= attemptsOf(c), `${nameOf(run)} had ${counted}`]
        if (run.state !== 'FAILED') continue
        yield [mayFail(h, run), `${nameOf(run)} failed too soon, as ${run.reason}`]
      }
    },
  },
  {
    name: 'the maximum age',
    cites: ['proto/sched/v1/policy.proto', 'How long the task is retried'],
    *judge(h) {
      if (h.c.maxAge === 0) return
      for (const [run, last, , at] of successions(h)) {
        if (sequelOf(h.c, last) === 'free' || isInDoubt(h, last)) continue
        const snoozes = run.deliveries.filter(({ ending }) => ending === 'snooze')
        const ages = [
          run.deliveries[0]?.from ?? 0,
          ...snoozes.map(({ until }) => until + amounts.askedWait),
        ]
        const planned = last.until + waitAfter(h, run, at)[0]
        const isYoung = planned <= Math.max(...ages) + h.c.maxAge + slack
        yield [isYoung, `${nameOf(run)} was retried after ${planned}, beyond its age`]
      }
    },
  },
  {
    name: 'waits between attempts',
    cites: ['docs/guides/tasks.md', 'The wait starts at one second and doubles'],
    *judge(h) {
      for (const [run, last, next, at] of successions(h)) {
        const [waited, [least]] = [next.from - last.until, waitAfter(h, run, at)]
        const text = `${nameOf(run)} waited ${waited} s after its ${last.ending}, not ${least}`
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
        const deadline = dueOf(h, run) + (startDeadline || Infinity)
        const [first] = run.deliveries
        const isInTime = (first?.from ?? 0) <= deadline + jitterOf(h.c) + slack
        if (startDeadline > 0) yield [isInTime, `${nameOf(run)} started at ${first?.from}`]
        if (run.state !== 'EXPIRED') continue
        yield [run.life.until >= deadline - slack, `${nameOf(run)} expired at ${run.life.until}`]
      }
    },
  },
  {
    name: 'cancel and update are final',
    cites: ['docs/concepts.md', 'After the answer no attempt starts with the old definition'],
    *judge({ c, runs, event }) {
      const isUpdate = c.event.includes('update')
      if (c.event !== 'cancel' && !isUpdate) return
      const answered = event.until
      for (const run of runs) {
        const later = run.deliveries.filter(({ from }) => from > answered + slack)
        const old = later.filter(({ payload }) => !isUpdate || payload !== 'updated')
        yield [old.length === 0, `${nameOf(run)} started as it was, at ${old[0]?.from}`]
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
        yield [told === eventOf[run.state], `${nameOf(run)} is ${run.state}, and told "${told}"`]
        const isUnclear = (one: Delivery): boolean => isInDoubt(h, one) || one.ending === 'cut'
        if (run.deliveries.some(isUnclear) || run.state !== 'COMPLETED') continue
        const failed = countedOf(h.c, run.deliveries).length - 1
        const failures = events.filter((event) => event === 'ATTEMPT_FAILURE').length
        yield [failures === failed, `${nameOf(run)} told ${failures} of ${failed} failures`]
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
        const general = isShort ? amounts.retainedAge : 7 * 86_400
        const age = isSpecial ? ofDeadLetters[c.deadLetters as 'age'] : general
        const kept = secondsOf(run.record?.expireTime) - run.life.until
        yield [Math.abs(kept - age) < slack, `${nameOf(run)} is kept ${kept} s, not ${age}`]
        if (run.life.until + age + 2 < end) yield [!run.isKept, `${nameOf(run)} is still there`]
      }
    },
  },
]

function attemptsOf({ maxAttempts, backoff }: Case): number {
  return maxAttempts || (backoff === 'listed' ? 3 : Infinity)
}
