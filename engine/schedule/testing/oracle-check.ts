// Compares the schedule evaluator with the brute-force model in oracle.ts, for tests and the
// fuzzer. For random schedules it checks every time in a window, searches from random starting
// points, and the times that are skipped in DST gaps.

import assert from 'node:assert/strict'
import type { Prng } from '#base/prng'
import { compileSpec } from '../evaluator.ts'
import { findChanges, listSkipped, listTimes, scanWindow, type Window } from './oracle.ts'
import { randomSpec, type RandomSpec } from './random-spec.ts'

export const startsPerCase = 6
const dayMs = 86_400_000

export const from2026: number = Date.UTC(2026, 0, 1)
export const until2031: number = Date.UTC(2031, 0, 1)

/**
 * Zones with unusual clock changes: by part of an hour, by two hours, at midnight, following a
 * religious calendar, or twice in one spring.
 */
export const strangeZones = [
  'Australia/Lord_Howe',
  'Pacific/Chatham',
  'Africa/Casablanca',
  'Antarctica/Troll',
  'America/New_York',
  'America/St_Johns',
  'America/Santiago',
  'America/Havana',
  'America/Scoresbysund',
  'Asia/Beirut',
  'Asia/Gaza',
  'Africa/Cairo',
  'Europe/Dublin',
  'Pacific/Easter',
] as const

/**
 * A zone and a time to test around. `changes` says whether the zone's clock changes at that time.
 */
export interface TestPoint {
  readonly zone: string
  readonly atMs: number
  readonly changes: boolean
}

/** Every change of every zone in 2026–2030, and one time of each zone that has none. */
export function listTestPoints(): TestPoint[] {
  return Intl.supportedValuesOf('timeZone').flatMap((zone, i): TestPoint[] => {
    const found = findChanges(zone, from2026, until2031)
    if (found.length > 0) return found.map((atMs) => ({ zone, atMs, changes: true }))
    return [{ zone, atMs: from2026 + (i % 1_800) * dayMs, changes: false }]
  })
}

export interface OracleTally {
  cases: number
  times: number
  starts: number
  inGaps: number
}

export const newTally = (): OracleTally => ({ cases: 0, times: 0, starts: 0, inGaps: 0 })

/** Scans the five days around a time. Only the middle three are compared. */
export function windowAt({ zone, atMs }: Pick<TestPoint, 'zone' | 'atMs'>): Window {
  return scanWindow(zone, atMs - 2.5 * dayMs, atMs + 2.5 * dayMs)
}

/**
 * Checks random schedules in the window, and throws on a difference. `name` goes into the error,
 * and should say how to reproduce the case.
 */
export function checkWindow(
  window: Window,
  prng: Prng,
  of: { readonly cases: number; readonly tally: OracleTally; readonly name: string },
): void {
  for (let at = 0; at < of.cases; at += 1) {
    const spec = randomSpec(prng, window.zone, window)
    checkSpec(window, spec, { prng, tally: of.tally, name: of.name })
  }
}

function checkSpec(
  window: Window,
  spec: RandomSpec,
  of: { readonly prng: Prng; readonly tally: OracleTally; readonly name: string },
): void {
  const { prng, tally, name } = of
  const expected = listTimes(window, spec.oracle)
  const evaluator = compileSpec(spec.plain, 'schedule-1')
  const detail = (): string => `${name}: ${JSON.stringify(spec.plain, undefined, 1)}`
  const walked: number[] = []
  let time = evaluator.next(window.fromMs - 1)
  while (time !== undefined && time < window.untilMs && walked.length <= expected.length) {
    walked.push(time)
    time = evaluator.next(time)
  }
  if (!isSame(walked, expected)) assert.deepEqual(walked.map(iso), expected.map(iso), detail())
  for (let start = 0; start < startsPerCase; start += 1) {
    const afterMs = prng.range(window.fromMs, window.untilMs)
    const want = expected.find((ms) => ms > afterMs)
    const got = evaluator.next(afterMs)
    const inside = got !== undefined && got < window.untilMs ? got : undefined
    if (inside !== want) assert.equal(inside, want, `after ${iso(afterMs)}: ${detail()}`)
    assert.ok(got === undefined || got > afterMs, 'it goes forward')
  }
  const inGaps = spec.oracle.gap === 'SKIP' ? listSkipped(window, spec.oracle, expected) : []
  const skipped = evaluator.skippedInGaps(window.fromMs, window.untilMs)
  if (!isSame(skipped, inGaps)) assert.deepEqual(skipped.map(iso), inGaps.map(iso), detail())
  tally.cases += 1
  tally.times += expected.length
  tally.starts += startsPerCase
  tally.inGaps += inGaps.length
}

function isSame(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((ms, i) => ms === b[i])
}

function iso(ms: number): string {
  return new Date(ms).toISOString()
}
