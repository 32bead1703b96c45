// Compares calendars with a naive model, which lists a cron rule's times and moves them one by one.
// A failure means that a schedule runs on a holiday or misses the day after, or that intervals from
// the end of a run are wrong.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { firstSeed } from '#seeds'
import type { CalendarUse, PlainCalendar } from './calendar-days.ts'
import { compileSpec } from './evaluator.ts'
import type { PlainSpec } from './spec.ts'

const dayMs = 86_400_000
const hourMs = 3_600_000
const cases = 400
const from = Date.UTC(2026, 0, 1)

const plain: PlainSpec = {
  cron: [],
  intervals: [],
  times: [],
  excludeCron: [],
  excludeTimes: [],
  startMs: from,
  endMs: undefined,
  timeZone: 'UTC',
  gap: 'SHIFT_FORWARD',
  overlap: 'FIRST',
}

const noDays: PlainCalendar = { days: [], annualDays: [], weekdays: [] }

function iso(ms: number): string {
  return new Date(ms).toISOString()
}

function randomCalendar(prng: Prng): PlainCalendar {
  const days = Array.from({ length: prng.range(0, 20) }, () => {
    return iso(from + prng.range(0, 60) * dayMs).slice(0, 10)
  })
  const annualDays = prng.pick([[], ['01-06', '02-29', '12-25'], ['01-01', '01-02', '01-03']])
  return { days, annualDays, weekdays: prng.pick([[], [], [6, 7], [7], [1, 2, 3, 4]]) }
}

function has({ days, annualDays, weekdays }: PlainCalendar, dayMillis: number): boolean {
  const text = iso(dayMillis).slice(0, 10)
  const weekday = new Date(dayMillis).getUTCDay() || 7
  return days.includes(text) || annualDays.includes(text.slice(5)) || weekdays.includes(weekday)
}

/** Applies the calendars to each listed time separately. */
function naive(listed: readonly number[], uses: readonly CalendarUse[]): number[] {
  const of = (mode: CalendarUse['mode']): PlainCalendar[] =>
    uses.filter((use) => use.mode === mode).map(({ calendar }) => calendar)
  const isKept = (ms: number): boolean =>
    !of('EXCLUDE').some((one) => has(one, ms)) && of('ONLY').every((one) => has(one, ms))
  const isWorking = (ms: number): boolean =>
    isKept(ms) && !of('PREVIOUS_DAY').some((one) => has(one, ms))
  const placed = listed.map((ms) => {
    let moved = ms
    if (isKept(ms)) while (moved >= from && !isWorking(moved)) moved -= dayMs
    for (
      let tries = 0;
      of('NEXT_DAY').some((one) => has(one, moved - (moved % dayMs)));
      tries += 1
    ) {
      if (tries > 390) return -1
      moved += dayMs
    }
    return moved
  })
  return [...new Set(placed.filter((ms) => ms >= from && isKept(ms)))].sort((a, b) => a - b)
}

test(`calendars leave out, keep and move what a naive model does, in ${cases} cases (CALENDAR-1)`, () => {
  const prng = createPrng(firstSeed)
  for (let left = cases; left > 0; left -= 1) {
    const hours = [...new Set([prng.range(0, 24), prng.range(0, 24)])]
    const dates = prng.pick(['*', '*', '1-7', '2,3,15'])
    const move = prng.pick(['NEXT_DAY', 'PREVIOUS_DAY'] as const)
    const uses = Array.from({ length: prng.range(1, 4) }, (): CalendarUse => {
      const mode = prng.pick(['EXCLUDE', 'ONLY', move, move] as const)
      return { mode, calendar: randomCalendar(prng) }
    })
    const cron = [`0 ${hours.join(',')} ${dates} * *`]
    const listed = compileSpec({ ...plain, cron }, 's')
      .preview(from, 900)
      .filter((ms) => ms < from + 400 * dayMs)
    const untilMs = from + 50 * dayMs
    const expected = naive(listed, uses).filter((ms) => ms < untilMs)
    const evaluator = compileSpec({ ...plain, cron, calendars: uses }, 's')
    const told = (): string => `seed ${firstSeed}: ${JSON.stringify({ cron, uses })}`
    const walked: number[] = []
    let time = evaluator.next(from - 1)
    while (time !== undefined && time < untilMs && walked.length <= expected.length) {
      walked.push(time)
      time = evaluator.next(time)
    }
    assert.deepEqual(walked.map(iso), expected.map(iso), told())
    for (let start = 0; start < 5; start += 1) {
      const afterMs = prng.range(from, untilMs)
      const found = evaluator.next(afterMs)
      const want = expected.find((ms) => ms > afterMs)
      assert.equal(found !== undefined && found < untilMs ? found : undefined, want, told())
    }
    const skipped = evaluator.skippedBetween(from, untilMs, 10_000).map(({ timeMs }) => timeMs)
    const left0 = listed.filter(
      (ms) =>
        ms < untilMs &&
        !naive(
          [ms],
          uses.filter(({ mode }) => mode !== move),
        ).includes(ms),
    )
    assert.deepEqual(skipped, left0, told())
  }
})

test('the times of a closed day keep their wall time, over a clock change too', () => {
  const calendar = { ...noDays, days: ['2026-03-28'] }
  const spec = { ...plain, cron: ['30 9 * * *'], timeZone: 'Europe/Berlin' }
  const evaluator = compileSpec({ ...spec, calendars: [{ mode: 'NEXT_DAY', calendar }] }, 's')
  const march = Date.parse('2026-03-27T00:00:00Z')
  const times = evaluator.preview(march, 3).map(iso)
  assert.deepEqual(times, [
    '2026-03-27T08:30:00.000Z',
    '2026-03-29T07:30:00.000Z',
    '2026-03-30T07:30:00.000Z',
  ])
  const single = compileSpec(
    {
      ...spec,
      cron: [],
      times: [march + dayMs + hourMs],
      calendars: [{ mode: 'NEXT_DAY', calendar }],
    },
    's',
  )
  const moved = single.next(march) as number
  assert.equal(single.explainMove(moved), 'moved by a calendar from a day before')
})

test('a time moves to an earlier day once, out of or into a clock change, from wherever the search starts', () => {
  const moves = [
    ['30 2 29 3 *', '03-29', '03-28T01:30'],
    ['0 3 29 3 *', '03-29', '03-28T02:00'],
    ['30 2 30 3 *', '03-30', '03-29T01:30'],
    ['30 2 25 10 *', '10-25', '10-24T00:30'],
    ['30 2 26 10 *', '10-26', '10-25T00:30'],
  ] as const
  for (const [cron, closed, expected] of moves) {
    const calendars = [
      { mode: 'PREVIOUS_DAY' as const, calendar: { ...noDays, annualDays: [closed] } },
    ]
    const zone = { timeZone: 'Europe/Berlin', endMs: from + 360 * dayMs }
    const evaluator = compileSpec({ ...plain, ...zone, cron: [cron], calendars }, 's')
    const runMs = Date.parse(`2026-${expected}Z`)
    for (let ms = runMs - 4 * hourMs; ms < runMs + 4 * hourMs; ms += hourMs / 6) {
      assert.equal(evaluator.next(ms), ms < runMs ? runMs : undefined, `${cron} after ${iso(ms)}`)
    }
  }
})

test('a costly rule moves back over a long closure', () => {
  const days = Array.from({ length: 300 }, (_, at) => iso(from + (90 + at) * dayMs).slice(0, 10))
  const calendars = [{ mode: 'PREVIOUS_DAY' as const, calendar: { ...noDays, days } }]
  const rrules = ['FREQ=YEARLY;BYDAY=MO,FR;BYSETPOS=-1']
  assert.equal(compileSpec({ ...plain, rrules, calendars }, 's').next(from), from + 89 * dayMs)
})

test('a calendar without end leaves a schedule without times, in bounded work', () => {
  const always = { ...noDays, weekdays: [1, 2, 3, 4, 5, 6, 7] }
  for (const mode of ['EXCLUDE', 'NEXT_DAY', 'PREVIOUS_DAY'] as const) {
    const calendars = [{ mode, calendar: always }]
    const evaluator = compileSpec({ ...plain, cron: ['* * * * * *'], calendars }, 's')
    assert.equal(evaluator.next(from), undefined)
  }
  const calendars = [{ mode: 'ONLY' as const, calendar: { ...noDays, days: ['2031-02-03'] } }]
  const far = compileSpec({ ...plain, cron: ['* * * * * *'], calendars }, 's')
  assert.equal(iso(far.next(from) ?? 0), '2031-02-03T00:00:00.000Z')
})

test('times after a run are counted from its end, and from the anchor before there was one', () => {
  const every = { everyMs: hourMs, anchor: 'COMPLETION' as const, phaseMs: 0 }
  const evaluator = compileSpec({ ...plain, intervals: [every] }, 's')
  assert.ok(evaluator.followsRuns)
  assert.equal(evaluator.next(from), undefined)
  assert.equal(evaluator.nextAfterEnd(0, from), from + hourMs)
  assert.equal(evaluator.nextAfterEnd(from + 5_000, from + 1_000), from + 5_000 + hourMs)
  // The time computed from this old end has passed, so the next multiple of the interval is used.
  assert.equal(evaluator.nextAfterEnd(from, from + 3 * hourMs), from + 4 * hourMs)
  const closed = { mode: 'EXCLUDE' as const, calendar: { ...noDays, days: ['2026-01-01'] } }
  const held = compileSpec({ ...plain, intervals: [every], calendars: [closed] }, 's')
  assert.equal(iso(held.nextAfterEnd(from, from) ?? 0), '2026-01-02T00:00:00.000Z')
  const ended = compileSpec({ ...plain, intervals: [every], endMs: from + hourMs - 1 }, 's')
  assert.equal(ended.nextAfterEnd(from, from), undefined)
})
