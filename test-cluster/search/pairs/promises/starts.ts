// Checks the manual's promises about when tasks start: never early, within the limits, in order,
// and without needless waiting.

import type { Delivery, History, Run, Span } from '../history.ts'
import { amounts, timetable } from '../options.ts'
import { heartbeatEvery, leaseTtl } from '../worker.ts'
import {
  countAt,
  effectiveDueTime,
  hasRun,
  mayBeUnreported,
  jitterOf,
  losesNode,
  type ManualPromise,
  describeRun,
  onlyForTasks,
  slack,
  waitAfter,
} from './promise.ts'

/** The seconds that a task may wait without a documented reason. */
const idleMax = 1.5
/** The seconds after which an abandoned lease has certainly expired. */
const leaseLingers = leaseTtl + 6
const interval = 1 / amounts.ratePerSecond
const slowStart = 10

/** Returns the period from the attempt's start until schedd knows that it has ended. */
function occupiedSpan(h: History, delivery: Delivery): Span {
  const { from, until, ending } = delivery
  if (mayBeUnreported(h, delivery))
    return { from, until: Math.max(until, h.event.until) + leaseLingers }
  const isUnreported = h.c.target === 'worker' && ending === 'timeout'
  return { from, until: until + (isUnreported ? heartbeatEvery : 0) }
}

/**
 * Returns the periods in which the manual allows this run to be delayed, for example by a limit.
 */
function listAllowedDelays(h: History, run: Run): Span[] {
  const { c, event, runs, deliveries } = h
  const spans = run.deliveries.map((one) => occupiedSpan(h, one))
  if (c.event !== 'deploy' || c.target === 'worker') spans.push(event)
  if (losesNode(c)) spans.push({ from: event.until, until: event.until + 5 })
  if (c.limit.endsWith('concurrency')) spans.push(...deliveries.map((one) => occupiedSpan(h, one)))
  if (c.limit.endsWith('rate')) {
    const starts = [...deliveries.map(({ from }) => from), ...h.callbacks.map(({ at }) => at)]
    const refill = interval + (c.slowStart ? slowStart : 0)
    const idle = [event.until, timetable.resumed, ...runs.map(({ due }) => due)]
    spans.push(...[...starts, ...idle].map((from) => ({ from, until: from + refill })))
  }
  const isInLine = c.subject === 'tasks' ? c.isOrdered : c.overlap !== 'ALLOW_ALL'
  const others = runs.filter((one) => one !== run && hasRun(one))
  if (isInLine) spans.push(...others.map((one) => ({ ...one.life, from: one.due })))
  if (c.subject === 'schedule' && c.failures !== 'go on')
    spans.push({ from: 0, until: run.life.from })
  if (h.queueState === 'PAUSED') spans.push({ from: 0, until: timetable.resumed })
  // A breaker or a throttle holds all of a host's or a key's tasks back.
  const troubles = ['timeout', 'unreachable', 'interrupted', c.rule === 'THROTTLE' ? 'error' : '']
  for (const { until: from } of deliveries.filter(({ ending }) => troubles.includes(ending))) {
    const probe = deliveries.find((one) => one.from >= from && !troubles.includes(one.ending))
    const isHeld = c.target === 'webhook' || c.rule === 'THROTTLE'
    if (isHeld) spans.push({ from, until: probe?.until ?? Infinity })
  }
  return spans
}

/** Returns how many seconds of `wait` are not covered by any of the spans. */
function countUnexplainedSeconds(wait: Span, spans: readonly Span[]): number {
  const step = 0.1
  let idle = 0
  for (let at = wait.from; at < Math.min(wait.until, timetable.latest); at += step) {
    if (countAt(spans, at) === 0) idle += step
  }
  return idle
}

export const startPromises: readonly ManualPromise[] = [
  {
    name: 'never early',
    cites: ['docs/concepts.md', 'A task does not start early'],
    *judge(h) {
      for (const run of h.runs) {
        const [first] = run.deliveries
        if (first === undefined) continue
        yield [
          first.from >= effectiveDueTime(h, run) - 0.01,
          `${describeRun(run)} started at ${first.from}`,
        ]
      }
    },
  },
  {
    name: 'no idle wait',
    cites: ['docs/concepts.md', 'Due, and waiting for a free slot, a limit or a worker'],
    *judge(h) {
      for (const run of h.runs.filter(hasRun)) {
        const spans = listAllowedDelays(h, run)
        let from = effectiveDueTime(h, run) + jitterOf(h.c)
        if (run.state === 'EXPIRED') {
          const idle = countUnexplainedSeconds({ from, until: from + h.c.startDeadline }, spans)
          yield [
            idle < h.c.startDeadline - slack,
            `${describeRun(run)} expired with nothing in its way`,
          ]
        }
        for (const [at, delivery] of run.deliveries.entries()) {
          const idle = countUnexplainedSeconds({ from, until: delivery.from }, spans)
          yield [
            idle <= idleMax,
            `${describeRun(run)} waited ${idle} s for nothing, to ${delivery.from}`,
          ]
          from = occupiedSpan(h, delivery).until + waitAfter(h, run, at)[1]
        }
      }
    },
  },
  {
    name: 'expiry in time',
    cites: ['proto/sched/v1/task.proto', 'EXPIRED if it has not started this long after'],
    *judge(h) {
      const { c, event } = h
      // With an ordering key, the start deadline is checked only when it is the task's turn.
      if (c.subject === 'tasks' && c.isOrdered) return
      for (const run of h.runs.filter(({ state }) => state === 'EXPIRED')) {
        const deadline = Math.max(
          effectiveDueTime(h, run) + jitterOf(c) + c.startDeadline,
          run.life.from,
        )
        const away = losesNode(c) ? [{ ...event, until: event.until + 5 }] : []
        const late = countUnexplainedSeconds({ from: deadline, until: run.life.until }, away)
        yield [late <= idleMax, `${describeRun(run)} expired ${late} s after its deadline`]
      }
    },
  },
  {
    name: 'limits',
    cites: ['docs/guides/queues.md', 'Limits apply to the whole cluster and hold during'],
    *judge({ c, deliveries }) {
      for (const [at, { from }] of deliveries.entries()) {
        if (c.limit.endsWith('concurrency')) {
          yield [countAt(deliveries, from) <= 1, `two attempts ran at ${from}`]
        }
        if (!c.limit.endsWith('rate')) continue
        for (const [first, { from: since }] of deliveries.slice(0, at).entries()) {
          // Allow a burst of two: one token in the bucket, and one that the shard had already
          // taken.
          const allowed = 2 + (from - since + slack) / interval
          yield [at - first + 1 <= allowed, `too many attempts started from ${since} to ${from}`]
        }
      }
    },
  },
  {
    name: 'a paused queue',
    cites: ['docs/guides/queues.md', 'starts no more attempts; those in flight continue'],
    *judge({ c, deliveries, event }) {
      for (const { from } of c.event === 'queue pause' ? deliveries : []) {
        const isPaused = from > event.from + slack && from < timetable.eventUntil
        yield [!isPaused, `an attempt started at ${from}`]
      }
    },
  },
  {
    name: 'order',
    cites: ['docs/guides/queues.md', 'run one at a time, by due time and then by creation'],
    judge: onlyForTasks(function* (h) {
      if (!h.c.isOrdered) return
      const line = h.runs.toSorted((a, b) => effectiveDueTime(h, a) - effectiveDueTime(h, b))
      for (const [at, run] of line.entries()) {
        const ahead = line.slice(0, at)
        const ends = ahead.flatMap((one) => [one.life, ...one.deliveries].map(({ until }) => until))
        const from = run.deliveries[0]?.from ?? Infinity
        yield [from >= Math.max(...ends) - slack, `${describeRun(run)} jumped the line at ${from}`]
      }
    }),
  },
  {
    name: 'priority and fairness',
    cites: ['docs/guides/tasks.md', '`--priority 9` goes first'],
    judge: onlyForTasks(function* ({ c, runs }) {
      const favoured = runs[amounts.favouredTask]
      const from = favoured?.deliveries[0]?.from
      if (c.favour === 'none' || c.isOrdered || c.jitter !== 'none' || from === undefined) return
      // One of the three other tasks may start before the favoured task is waiting. With fairness,
      // their key then gets one more turn.
      const room = c.favour === 'fairness' ? 2 : Number(c.time === 'delay')
      const before = runs.filter(
        ({ deliveries }) => (deliveries[0]?.from ?? Infinity) < from - slack,
      )
      yield [before.length <= room, `${before.length} started before the one with ${c.favour}`]
    }),
  },
]
