// A small histogram above a list. Clicking or dragging in it sets the list's time range. Keyboard
// users set the range with the range picker instead.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get, path } from '#web/api/api'
import { timeTicks } from '#web/charts/chart-ticks'
import { count, durationMs } from '#web/text/format'
import { useLive } from '#web/api/live'
import { changeFilter } from '#web/controls/paged'
import { readRange } from '#web/controls/range'
import type { Route } from '#web/browser/route'
import { clockTime, formatDay } from '#web/text/zone'
import {
  readStepCount,
  type CountName,
  type History,
  hourMs,
  rangeName,
  chooseLookbackMs,
  startMsOf,
  type Step,
  weekMs,
} from './history-data.ts'

interface Subject {
  readonly name: string
  readonly tone: string
  readonly counts: readonly CountName[]
}

/**
 * The events to count, keyed by the time field that the list is filtered on. The history does not
 * record due times, so started attempts are shown for them.
 */
const subjects = {
  createTime: { name: 'Tasks created', tone: 'busy', counts: ['createdCount'] },
  scheduleTime: { name: 'Attempts started', tone: 'busy', counts: ['startedCount'] },
  endTime: {
    name: 'Tasks completed, failed or expired',
    tone: 'busy',
    counts: ['succeededCount', 'deadLetterCount', 'expiredCount'],
  },
  failures: {
    name: 'Failed attempts and expired tasks',
    tone: 'bad',
    counts: ['failedAttemptCount', 'expiredCount'],
  },
} as const satisfies Record<string, Subject>

interface HistogramProps {
  readonly route: Route
  readonly of: keyof typeof subjects
  /** The time range to use if the URL does not specify one. */
  readonly fallback?: string
}

const everyMs = 15_000

/**
 * Shows the counts of the namespace, or of the queue in the URL. The page's other filters do not
 * apply.
 */
export function RangeHistogram({ route, of, fallback }: HistogramProps): ComponentChildren {
  const { since, until } = readRange(route, fallback).bounds()
  const backMs = chooseLookbackMs(since, Date.now())
  const queue = route.query['queue'] ?? ''
  const at = path`/v1/namespaces/${route.namespace}/history`
  const { value: history, error } = useLive(
    `histogram ${at} ${queue} ${backMs}`,
    everyMs,
    (signal) => {
      const startTime = new Date(Date.now() - backMs).toISOString()
      return get<'GetHistoryResponse'>(at, { startTime, queue }, signal)
    },
  )
  // Show nothing on an error. The list below reports errors, and works without the histogram.
  if (history === undefined) return error ? null : h('div', { class: 'histogram' })
  const period =
    backMs === weekMs ? '7 days' : backMs === hourMs ? 'hour' : `${backMs / hourMs} hours`
  const scope = `${queue === '' ? 'all queues' : `queue ${queue}`}, last ${period}`
  const chosen = { fromMs: Date.parse(since) || 0, untilMs: Date.parse(until) || Infinity }
  const choose = (range: string): void => changeFilter(route, { range })
  return h(Bars, { history, subject: subjects[of], scope, chosen, choose })
}

interface BarsProps {
  readonly history: History
  readonly subject: Subject
  readonly scope: string
  readonly chosen: { readonly fromMs: number; readonly untilMs: number }
  readonly choose: (range: string) => void
}

function Bars({ history, subject, scope, chosen, choose }: BarsProps): ComponentChildren {
  const { steps = [] } = history
  const stepMs = durationMs(history.step)
  const [pointed, point] = useState<Step>()
  const [anchor, setAnchor] = useState<Step>()
  const amountIn = (step: Step): number =>
    subject.counts.reduce((sum, name) => sum + (readStepCount(step, name) ?? 0), 0)
  const most = Math.max(1, ...steps.map(amountIn))
  const under = ({ currentTarget, clientX }: PointerEvent): Step | undefined => {
    const { left, width } = (currentTarget as HTMLElement).getBoundingClientRect()
    const at = Math.floor(((clientX - left) / width) * steps.length)
    return steps[Math.min(Math.max(0, at), steps.length - 1)]
  }
  const dragged = anchor && [anchor, pointed ?? anchor].map(startMsOf)
  const { fromMs, untilMs } = dragged
    ? { fromMs: Math.min(...dragged), untilMs: Math.max(...dragged) + stepMs }
    : chosen
  const bars = steps.map((step) => {
    const isOutside = startMsOf(step) + stepMs <= fromMs || startMsOf(step) >= untilMs
    const look = `${isOutside ? 'outside' : ''} ${step.incomplete === true ? 'hatched' : ''}`
    const height = `max(2px, ${(100 * amountIn(step)) / most}%)`
    return h('span', { class: look }, amountIn(step) > 0 && h('i', { style: { height } }))
  })
  const title = `${subject.name}: ${scope}`
  const behaviour = {
    onPointerDown: (event: PointerEvent) => {
      if (event.button !== 0) return
      ;(event.currentTarget as HTMLElement).setPointerCapture(event.pointerId)
      setAnchor(under(event))
    },
    onPointerMove: (event: PointerEvent) => point(under(event)),
    onPointerLeave: () => point(undefined),
    onPointerCancel: () => setAnchor(undefined),
    onPointerUp: (event: PointerEvent) => {
      const last = under(event)
      if (anchor && last) choose(rangeName(history, startMsOf(anchor), startMsOf(last)))
      setAnchor(undefined)
    },
  }
  return h(
    'div',
    { class: `histogram ${subject.tone}` },
    h('p', null, h('span', null, title), h('span', null, describeHoveredStep(pointed, amountIn))),
    h('div', { class: 'bars', role: 'img', 'aria-label': title, ...behaviour }, bars),
    axis(steps, stepMs),
  )
}

function describeHoveredStep(step: Step | undefined, amountIn: (step: Step) => number): string {
  if (step === undefined) return 'Drag to choose a time'
  const time = `${formatDay(startMsOf(step)).slice(0, 3)} ${clockTime(startMsOf(step))}`
  if (step.incomplete !== true) return `${time}: ${count(amountIn(step))}`
  return `${time}: ${amountIn(step) === 0 ? 'not counted' : `at least ${count(amountIn(step))}`}`
}

function axis(steps: readonly Step[], stepMs: number): ComponentChildren {
  const [fromMs, lengthMs] = [startMsOf(steps[0] ?? {}), steps.length * stepMs]
  const labels = timeTicks(fromMs, fromMs + lengthMs, 7.5)
    .map(({ atMs, text }) => ({ text, left: (100 * (atMs - fromMs)) / lengthMs }))
    .filter(({ left }) => left > 4 && left < 95)
    .map(({ text, left }) => h('span', { style: { left: `${left}%` } }, text))
  return h('div', { class: 'axis', 'aria-hidden': true }, labels)
}
