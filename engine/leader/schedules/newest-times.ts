// Finds a schedule's last few times before a given time, as catching up after an outage needs. A
// schedule can only be evaluated forwards, so the search doubles a window backwards, and bisects
// when the window holds too many times. A "look" is the evaluation of one time.

import type { Evaluator } from '#engine/schedule/index'

/** The number of times that may be evaluated in one window, beyond four per requested time. */
const spareLooks = 2_000
const firstWindowMs = 60_000
/** The maximum number of times that a window with too many times is shrunk. */
const halvingsMax = 30

interface TimesQuery {
  readonly fromMs: number
  readonly untilMs: number
  readonly count: number
  readonly isWanted: (timeMs: number) => boolean
}

/**
 * Returns the newest `count` times in [fromMs, untilMs) that pass `isWanted`, in ascending order,
 * and the number of times evaluated. There may be fewer than `count`.
 */
export function findNewestTimes(
  evaluator: Pick<Evaluator, 'next'>,
  wanted: TimesQuery,
): { readonly times: number[]; readonly looks: number } {
  const { fromMs, untilMs, count } = wanted
  const looksMax = 4 * count + spareLooks
  let looks = 0
  let best: number[] = []
  let enough = Infinity
  let few = 0
  let windowMs = Math.min(firstWindowMs, untilMs - fromMs)
  for (let halvings = 0; halvings < halvingsMax;) {
    const found = listTimes(evaluator, { ...wanted, fromMs: untilMs - windowMs }, looksMax)
    looks += found.looks
    if (found.isCut) {
      // The evaluation hit its limit before it reached the end of the window, so shrink the window.
      enough = windowMs
      halvings += 1
    } else {
      best = found.times
      if (best.length >= count || untilMs - windowMs <= fromMs) break
      few = windowMs
    }
    const nextMs = enough === Infinity ? windowMs * 2 : Math.floor((few + enough) / 2)
    if (nextMs === windowMs) break
    windowMs = Math.min(nextMs, untilMs - fromMs)
  }
  return { times: best.slice(-count), looks }
}

function listTimes(
  evaluator: Pick<Evaluator, 'next'>,
  { fromMs, untilMs, isWanted }: TimesQuery,
  looksMax: number,
): { readonly times: number[]; readonly looks: number; readonly isCut: boolean } {
  const times: number[] = []
  let looks = 0
  let timeMs = evaluator.next(fromMs - 1)
  while (timeMs !== undefined && timeMs < untilMs) {
    looks += 1
    if (looks > looksMax) return { times, looks, isCut: true }
    if (isWanted(timeMs)) times.push(timeMs)
    timeMs = evaluator.next(timeMs)
  }
  return { times, looks, isCut: false }
}
