// Checks the history of a pairwise test case against all promises of the manual, and formats cases
// and timelines for failure reports.

import type { History } from './history.ts'
import { type Case, scheduleOptions, taskOptions } from './options.ts'
import { attemptPromises } from './promises/attempts.ts'
import type { ManualPromise } from './promises/promise.ts'
import { queuePromises } from './promises/queues.ts'
import { schedulePromises } from './promises/schedules.ts'
import { startPromises } from './promises/starts.ts'
import { warningPromises } from './promises/warnings.ts'

export const promises: readonly ManualPromise[] = [
  ...attemptPromises,
  ...startPromises,
  ...queuePromises,
  ...schedulePromises,
  ...warningPromises,
]

/** Returns a message for the first violation of each broken promise. */
export function findBrokenPromises(history: History): string[] {
  return promises.flatMap(({ name, cites: [page], judge }) => {
    const broken = [...judge(history)].find(([holds]) => !holds)
    return broken === undefined ? [] : [`${name} (${page}): ${broken[1]}`]
  })
}

function defaultsOf(subject: unknown): Record<string, unknown> {
  const options = Object.entries(subject === 'schedule' ? scheduleOptions : taskOptions)
  return Object.fromEntries(options.map(([name, [first]]) => [name, first]))
}

/** Formats a case as the argument of `option-pairs`, without the options that have their default. */
export function formatCase(c: Case): string {
  const defaults = { ...defaultsOf(c.subject), subject: '' }
  const isChosen = ([name, value]: [string, unknown]): boolean =>
    value !== Reflect.get(defaults, name)
  return JSON.stringify(Object.fromEntries(Object.entries(c).filter(isChosen)))
}

export function completeCase(chosen: Partial<Case>): Case {
  return { ...defaultsOf(chosen.subject), ...chosen } as Case
}

export function formatTimeline({ runs, event, replies, warnings }: History): string[] {
  const at = (seconds: number): string => seconds.toFixed(1)
  const lines = runs.map(({ due, life, state, reason, deliveries }) => {
    const attempts = deliveries.map((one) => `${at(one.from)}–${at(one.until)} ${one.ending}`)
    const lived = `${at(life.from)}–${at(life.until)}`
    return `due ${at(due)}, lived ${lived}, ${state} ${reason}: ${attempts.join(', ')}`
  })
  const refusals = Object.entries(replies).filter(([, reply]) => reply !== 'done')
  const said = [...refusals.map((one) => one.join(': ')), ...warnings]
  return [`the event: ${at(event.from)}–${at(event.until)}`, ...lines, ...said]
}
