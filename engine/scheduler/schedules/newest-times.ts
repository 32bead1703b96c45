// Finds a schedule's latest times before a bound. An evaluator only goes forward, so the search
// doubles a window backwards, and bisects when the window holds too many times.

import type { Evaluator } from '#engine/schedule/index'

/** Times that one window may hold beyond those wanted. */
const spareLooks = 2_000
const firstWindowMs = 60_000
/** Bisection steps between a window with too few times and one with too many. */
const halvingsMax = 30

interface Wanted {
  readonly fromMs: number
  readonly untilMs: number
  readonly count: number
  readonly isWanted: (timeMs: number) => boolean
}

/** Up to `count` wanted times in [fromMs, untilMs), the newest of them, ascending. */
export function newestTimes(
  evaluator: Pick<Evaluator, 'next'>,
  wanted: Wanted,
): { readonly times: number[]; readonly looks: number } {
  const { fromMs, untilMs, count } = wanted
  const looksMax = 4 * count + spareLooks
  let looks = 0
  let best: number[] = []
  let enough = Infinity
  let few = 0
  let windowMs = Math.min(firstWindowMs, untilMs - fromMs)
  for (let halvings = 0; halvings < halvingsMax; ) {
    const found = timesIn(evaluator, { ...wanted, fromMs: untilMs - windowMs }, looksMax)
    looks += found.looks
    if (found.isCut) {
      // Too many times at the start of the window: shrink it.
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

function timesIn(
  evaluator: Pick<Evaluator, 'next'>,
  { fromMs, untilMs, isWanted }: Wanted,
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
