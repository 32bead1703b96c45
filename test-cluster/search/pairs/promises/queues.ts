// Checks the manual's promises about what a queue admits, keeps and reports.

import { amounts, timetable } from '../options.ts'
import {
  effectiveDueTime,
  hasRun,
  jitterOf,
  losesNode,
  type ManualPromise,
  onlyForTasks,
} from './promise.ts'

/** The seconds allowed for limits that, as the manual says, "are enforced every few seconds". */
const enforcementDelay = 12

export const queuePromises: readonly ManualPromise[] = [
  {
    name: 'quota and batch',
    cites: ['docs/guides/queues.md', 'that does not fit creates nothing'],
    judge: onlyForTasks(function* ({ c, runs, replies }) {
      const count = c.maxTasks || timetable.tasksDue.length
      yield [runs.length === count, `there are ${runs.length} tasks, not ${count}`]
      const last =
        replies[c.creation === 'singly' ? `task ${timetable.tasksDue.length - 1}` : 'batch']
      yield [last === (c.maxTasks > 0 ? 'OVERLOADED' : 'done'), `the last creation: ${last}`]
    }),
  },
  {
    name: 'deduplication',
    cites: ['docs/guides/tasks.md', 'the first task, with the new definition'],
    judge: onlyForTasks(function* ({ c, runs, replies }) {
      if (c.dedupe === 'none') return
      const reply = c.dedupe === 'REJECT' ? 'DEDUPE_KEY_HELD' : 'existing'
      yield [replies['duplicate'] === reply, `the duplicate got ${replies['duplicate']}`]
      const isReplaced = c.dedupe === 'REPLACE' || c.dedupe === 'DEBOUNCE'
      for (const { payload } of runs[amounts.dedupedTask]?.deliveries ?? []) {
        yield [payload !== (isReplaced ? 'first' : 'duplicate'), `it was delivered as "${payload}"`]
      }
    }),
  },
  {
    name: 'retention by count',
    cites: ['docs/guides/tasks.md', 'How many finished tasks a queue or schedule keeps'],
    *judge({ c, runs, keptCount }) {
      if (c.retention !== 'count') return
      const isOfQueue = c.subject === 'tasks' || c.policiesOn === 'queue'
      // Do not count dead letters, which have their own retention settings.
      const dead = runs.filter(({ isKept, state }) => isKept && state === 'FAILED').length
      const kept = (isOfQueue ? keptCount : runs.filter(({ isKept }) => isKept).length) - dead
      const isDeleted = c.subject === 'schedule' && (c.event === 'cancel' || c.deleteAfter > 0)
      if (isOfQueue || !isDeleted) yield [kept <= amounts.retainedCount, `${kept} are kept`]
      // Disabled dead letters take up places of the count, but are gone after a minute.
      const counted = runs.filter(({ state }) => state !== 'FAILED' || c.deadLetters === 'disabled')
      const newest = counted
        .sort((a, b) => b.life.until - a.life.until)
        .slice(0, amounts.retainedCount)
      const least = newest.filter(({ state }) => state !== 'FAILED').length
      yield [keptCount >= least, `only ${keptCount} are kept`]
    },
  },
  {
    name: 'dead letters',
    cites: ['docs/guides/queues.md', 'At `max_count`, pause the queue instead'],
    *judge({ c, runs, queueState }) {
      const dead = runs.filter(({ state }) => state === 'FAILED')
      const { deadLetterCount } = amounts
      if (c.deadLetters === 'DROP_OLDEST') {
        const kept = dead.filter(({ isKept }) => isKept).length
        yield [kept <= deadLetterCount, `${kept} dead letters are kept`]
      }
      const countBy = (at: number): number => dead.filter(({ life }) => life.until < at).length
      const mayStop = c.deadLetters === 'STOP_DISPATCH' && countBy(Infinity) >= deadLetterCount
      if (!mayStop) yield [queueState === 'RUNNING', `the queue is ${queueState}`]
      else if (
        countBy(timetable.resumed - enforcementDelay) >= deadLetterCount &&
        c.retention !== 'age'
      ) {
        yield [queueState === 'PAUSED', `the queue is ${queueState}, with its dead letters full`]
      }
    },
  },
  {
    name: 'overdue tasks',
    cites: ['docs/guides/queues.md', 'when a task has been due for longer'],
    *judge(h) {
      const { c, runs, overdue } = h
      if (c.overdueAfter === 0 || losesNode(c)) return
      const waits = runs.filter(hasRun).map((run) => {
        const from = Math.max(effectiveDueTime(h, run), run.life.from) + jitterOf(c)
        return (run.deliveries[0]?.from ?? run.life.until) - from
      })
      if (Math.max(...waits) < c.overdueAfter + enforcementDelay) return
      yield [overdue.length > 0, `a task waited ${Math.max(...waits)} s, and nothing was said`]
    },
  },
]
