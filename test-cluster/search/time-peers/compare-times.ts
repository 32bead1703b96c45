// Compares the times that we compute for random schedules with those of other libraries (the
// peers): croner, python-dateutil and libical. peer-faults.ts lists the known differences.

import { Cron } from 'croner'
import { createPrng, type Prng } from '#base/prng'
import { findInstantsOfWallTime } from '#engine/schedule/calendar-days'
import { compileSpec } from '#engine/schedule/evaluator'
import type { PlainSpec } from '#engine/schedule/spec'
import { strangeZones } from '#engine/schedule/testing/oracle-check'
import { randomSpec } from '#engine/schedule/testing/random-spec'
import { zoneOf } from '#engine/schedule/zone'
import { cronerExcuse, dateutilExcuse, type Excuse, libicalExcuse } from './peer-faults.ts'
import { askPython, type RuleCase } from './python-peers.ts'
import { randomRule } from './random-rules.ts'

const dayMs = 86_400_000
const timesEach = 40
/** This horizon is long enough to include a leap day that is a Monday. */
const yearsEach = 29

const emptySpec: PlainSpec = {
  cron: [],
  intervals: [],
  times: [],
  excludeCron: [],
  excludeTimes: [],
  startMs: undefined,
  endMs: undefined,
  timeZone: 'UTC',
  gap: 'SHIFT_FORWARD',
  overlap: 'FIRST',
}

export interface Comparison {
  /** The number of comparisons. */
  compared: number
  /** The number of known differences for each reason. */
  readonly explained: Map<string, number>
  readonly different: string[]
}

export const newComparison = (): Comparison => ({
  compared: 0,
  explained: new Map(),
  different: [],
})

interface Answers {
  readonly name: string
  readonly peer: string
  readonly ours: readonly number[]
  readonly theirs: readonly number[]
  readonly excuse: Excuse
}

function compareAnswers(into: Comparison, { name, peer, ours, theirs, excuse }: Answers): void {
  into.compared += 1
  const found = firstDifference(ours, theirs)
  if (found === undefined) return
  const reason = [...ours, ...theirs].map(excuse).find((said) => said !== undefined)
  // Times without a known difference must be equal, up to the end of the shorter list.
  const untilSecond = Math.min(ours.at(-1) ?? Infinity, theirs.at(-1) ?? Infinity)
  const rest = (times: readonly number[]): number[] =>
    times.filter((second) => excuse(second) === undefined && second <= untilSecond)
  if (reason !== undefined && firstDifference(rest(ours), rest(theirs)) === undefined) {
    into.explained.set(reason, (into.explained.get(reason) ?? 0) + 1)
    return
  }
  const formatTime = (second: number | undefined): string =>
    second === undefined ? 'none' : new Date(second * 1000).toISOString()
  const [own, other] = [formatTime(ours[found]), formatTime(theirs[found])]
  into.different.push(`${name}: time ${found + 1} is ${own}, ${peer} has ${other}`)
}

function firstDifference(a: readonly number[], b: readonly number[]): number | undefined {
  const length = Math.max(a.length, b.length)
  for (let at = 0; at < length; at += 1) if (a[at] !== b[at]) return at
  return undefined
}

// -------------------------------------------------------------------------------------------- cron

export function compareCron(seed: number, count: number, into: Comparison): void {
  const prng = createPrng(seed)
  for (let left = count; left > 0; left -= 1) {
    const timeZone = randomZone(prng)
    const fromMs = randomStart(prng)
    const span = { fromMs, untilMs: fromMs + dayMs }
    const text = randomSpec(prng, timeZone, span).plain.cron[0] as string
    const untilMs = fromMs + yearsEach * 365 * dayMs
    const ours = compileSpec({ ...emptySpec, cron: [text], timeZone }, 's')
      .preview(fromMs + 1000, timesEach)
      .filter((timeMs) => timeMs < untilMs)
    // Like Vixie cron, we treat a day field that starts with `*` as unrestricted. croner does so
    // only for a lone `*`.
    const [, , day = '', , weekday = ''] = text.split(' ').slice(-5)
    const domAndDow = day.startsWith('*') || weekday.startsWith('*')
    const cron = new Cron(text, { timezone: timeZone, paused: true, domAndDow })
    const theirs = cron
      .nextRuns(timesEach, new Date(fromMs))
      .map((time) => time.getTime())
      .filter((timeMs) => timeMs < untilMs)
    const seconds = (times: readonly number[]): number[] => times.map((ms) => ms / 1000)
    compareAnswers(into, {
      name: `seed ${seed}: "${text}" in ${timeZone} from ${new Date(fromMs).toISOString()}`,
      peer: 'croner',
      ours: seconds(ours),
      theirs: seconds(theirs),
      excuse: cronerExcuse(timeZone),
    })
  }
}

function randomZone(prng: Prng): string {
  return prng.pick(['UTC', 'Europe/Berlin', 'Asia/Kolkata', ...strangeZones])
}

function randomStart(prng: Prng): number {
  return Date.UTC(prng.range(2025, 2030), prng.range(0, 12), prng.range(1, 29), prng.range(0, 24))
}

// ------------------------------------------------------------------------------------------- rules

export async function compareRules(seed: number, count: number, into: Comparison): Promise<void> {
  const prng = createPrng(seed)
  const cases = Array.from({ length: count }, (): RuleCase => {
    const startMs = randomStart(prng)
    const wallOf = (ms: number): string => new Date(ms).toISOString().slice(0, 19)
    return {
      rule: randomRule(prng),
      zone: prng.chance({ numerator: 1, denominator: 2 }) ? 'UTC' : randomZone(prng),
      start: wallOf(startMs),
      until: wallOf(startMs + yearsEach * 365 * dayMs),
      count: timesEach,
    }
  })
  const answers = await askPython(cases)
  for (const [at, one] of cases.entries()) {
    const { rule, zone, start } = one
    const name = `seed ${seed}: "${rule}" in ${zone} from ${start}`
    const ours = timesOfRule(one)
    const { dateutil, libical } = answers[at] ?? { dateutil: null, libical: null }
    if (dateutil !== null) {
      compareAnswers(into, {
        name,
        peer: 'python-dateutil',
        ours,
        theirs: dateutil,
        excuse: dateutilExcuse(rule, parseWallTime(zone, start) / 1000),
      })
    }
    if (libical !== null) {
      compareAnswers(into, {
        name,
        peer: 'libical',
        ours,
        theirs: libical,
        excuse: libicalExcuse(rule),
      })
    }
  }
}

function timesOfRule({ rule, zone, start, until }: RuleCase): number[] {
  const startMs = parseWallTime(zone, start)
  const untilMs = parseWallTime(zone, until)
  const spec = { ...emptySpec, rrules: [rule], startMs, timeZone: zone }
  return compileSpec(spec, 's')
    .preview(startMs, timesEach)
    .filter((timeMs) => timeMs < untilMs)
    .map((timeMs) => timeMs / 1000)
}

function parseWallTime(zone: string, wall: string): number {
  return findInstantsOfWallTime(zoneOf(zone), Date.parse(`${wall}Z`) / 1000)[0] as number
}
