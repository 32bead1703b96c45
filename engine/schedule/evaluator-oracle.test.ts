// Compares the evaluator of schedule times with a naive model, for random schedules in all zones
// with clock changes. This is a small part of `npm run find-bugs -- schedule-times`.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { firstSeed } from '#seeds'
import { compileSpec } from './evaluator.ts'
import {
  checkWindow,
  listTestPoints,
  from2026,
  newTally,
  strangeZones,
  until2031,
  windowAt,
} from './testing/oracle-check.ts'
import { findChanges } from './testing/oracle.ts'

const cases = 800
const casesPerWindow = 20
const dayMs = 86_400_000

const until2028 = Date.UTC(2028, 0, 1)

const constant = ['UTC', 'Asia/Kolkata', 'Asia/Kathmandu', 'Pacific/Kiritimati', 'America/Phoenix']

interface Place {
  readonly zone: string
  readonly changeMs: number
}

/**
 * Yields a zone and time for each test window. It alternates between unusual and ordinary zones,
 * and sometimes picks a zone without clock changes or the day that Samoa skipped.
 */
function* places(prng: Prng): Generator<Place> {
  const changes = new Map<string, number[]>()
  const changesOf = (zone: string): number[] => {
    const known = changes.get(zone) ?? findChanges(zone, from2026, until2031)
    changes.set(zone, known)
    return known
  }
  const zones = Intl.supportedValuesOf('timeZone')
  for (let turn = 0; ; turn += 1) {
    if (turn % 16 === 15) {
      yield { zone: 'Pacific/Apia', changeMs: Date.UTC(2011, 11, 30, 10) }
    } else if (turn % 8 === 7) {
      yield { zone: prng.pick(constant), changeMs: minuteIn(prng) }
    } else {
      const zone = turn % 2 === 0 ? prng.pick(strangeZones) : prng.pick(zones)
      const found = changesOf(zone)
      yield { zone, changeMs: found.length === 0 ? minuteIn(prng) : prng.pick(found) }
    }
  }
}

function minuteIn(prng: Prng): number {
  return Math.floor(prng.range(from2026, until2031) / 60_000) * 60_000
}

test(`schedule times equal those of a naive model, from any start (EVALUATOR-1, EVALUATOR-2, DST-1, DST-2, DST-3, WALLTIME-1)`, () => {
  // If this breaks, some schedule misses an occurrence or has one twice when clocks change, or
  // when a new leader goes on where the old one was.
  const prng = createPrng(firstSeed)
  const windows = places(prng)
  const totals = newTally()
  for (let done = 0; done < cases; done += casesPerWindow) {
    const { zone, changeMs } = windows.next().value as Place
    const window = windowAt({ zone, atMs: changeMs })
    checkWindow(window, prng, { cases: casesPerWindow, tally: totals, name: `SEED=${firstSeed}` })
  }
  assert.ok(totals.times > cases, 'the schedules drawn have times')
  assert.ok(totals.inGaps > cases / 100, 'some of them lie in gaps')
})

test('walking for two years passes every change of every strange zone, always forward (EVALUATOR-2)', () => {
  // If this breaks, next() can stand still or go backwards, and the leader fires in a loop.
  for (const timeZone of strangeZones) {
    for (const overlap of ['FIRST', 'LAST', 'BOTH'] as const) {
      const evaluator = compileSpec(
        {
          cron: ['*/20 0-4 * * *', '15 */3 1-8,23-31 * *'],
          intervals: [],
          times: [],
          excludeCron: [],
          excludeTimes: [],
          startMs: undefined,
          endMs: undefined,
          timeZone,
          gap: 'SHIFT_FORWARD',
          overlap,
        },
        '',
      )
      let time = from2026
      while (time < until2028) {
        const next = evaluator.next(time)
        assert.ok(
          next !== undefined && next > time,
          `${timeZone} after ${new Date(time).toISOString()}`,
        )
        assert.ok(
          next - time <= 2 * dayMs,
          `${timeZone} leaves out a day after ${new Date(time).toISOString()}`,
        )
        time = next
      }
    }
  }
})

test('the places are every clock change of every zone, and each zone that has none', () => {
  // If this breaks, `npm run find-bugs -- schedule-times` covers fewer zones and clock changes than
  // it reports.
  const places = listTestPoints()
  const zones = new Set(places.map(({ zone }) => zone))
  assert.deepEqual([...zones], Intl.supportedValuesOf('timeZone'))
  const changesOf = (wanted: string): number =>
    places.filter(({ zone, changes }) => changes && zone === wanted).length
  // Clocks change twice a year: by two hours in Troll, and by half an hour on Lord Howe. Morocco's
  // changes end in 2026.
  for (const zone of ['Europe/Berlin', 'Australia/Lord_Howe', 'Antarctica/Troll']) {
    assert.equal(changesOf(zone), 10, zone)
  }
  for (const zone of strangeZones) assert.ok(changesOf(zone) > 0, zone)
  assert.deepEqual([changesOf('UTC'), changesOf('Asia/Kathmandu')], [0, 0])
})
