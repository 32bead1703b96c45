// `npm run find-bugs -- schedule-times` compares random schedules with a naive model, around every
// clock change of every time zone from 2026 to 2030. A zone and such a moment are called a place.
// It then compares cron expressions and recurrence rules with croner, python-dateutil and libical.
//   --cases n    Schedules in total (default 31,120). Each compares about 300 times.
//   --peers n    Expressions, and also rules, to compare with the libraries (default 3,000).
//   --seed n     The random seed (default 1).
//   --workers n  The number of processes (default 2).
// On a difference, it prints the schedule and the place, and exits with 1.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { parseArgs } from 'node:util'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import {
  checkWindow,
  listTestPoints,
  newTally,
  type OracleTally,
  strangeZones,
  windowAt,
} from '#engine/schedule/testing/oracle-check'
import { compareCron, compareRules, newComparison } from './compare-times.ts'

const { values } = parseArgs({
  options: {
    cases: { type: 'string', default: '31120' },
    seed: { type: 'string', default: '1' },
    workers: { type: 'string', default: '2' },
    peers: { type: 'string', default: '3000' },
    share: { type: 'string' },
  },
})
const [cases, seed, workers] = [values.cases, values.seed, values.workers].map(Number) as [
  number,
  number,
  number,
]
/** The batch size for Python, which prints nothing until it has finished a batch. */
const rulesAtOnce = 500

if (values.share !== undefined) checkShare(Number(values.share))
else {
  const isAsModel = cases === 0 || (await compareWithModel())
  const isAsPeers = await compareWithPeers(Number(values.peers))
  process.exitCode = isAsModel && isAsPeers ? 0 : 1
}

/**
 * Checks this process's share of the places. Each has its own seed, so the split does not matter.
 */
function checkShare(share: number): void {
  const places = listTestPoints()
  const casesEach = Math.ceil(cases / places.length)
  for (let i = share; i < places.length; i += workers) {
    const place = places[i]
    if (place === undefined) break
    const tally = newTally()
    const name = `seed ${seed}, place ${i} (${place.zone}, ${new Date(place.atMs).toISOString()})`
    const prng = createPrng(seed * 1_000_003 + i)
    checkWindow(windowAt(place), prng, { cases: casesEach, tally, name })
    process.send?.(tally)
  }
  process.disconnect?.()
}

async function compareWithModel(): Promise<boolean> {
  const places = listTestPoints()
  const changing = new Set(places.filter(({ changes }) => changes).map(({ zone }) => zone))
  const zones = new Set(places.map(({ zone }) => zone))
  const missing = strangeZones.filter((zone) => !changing.has(zone))
  const changes = places.filter((place) => place.changes).length
  const { tz } = process.versions
  say(`${zones.size} zones (tzdata ${tz}), ${changing.size} of them with ${changes} clock changes`)
  if (missing.length > 0) say(`without a change in these years: ${missing.join(', ')}`)
  const total = newTally()
  const startedMs = systemClock.monotonicMs()
  let done = 0
  const shares = Array.from({ length: workers }, async (_, share) => {
    const child = fork(import.meta.filename, [...process.argv.slice(2), '--share', String(share)])
    child.on('message', (tally: OracleTally) => {
      for (const name of ['cases', 'times', 'starts', 'inGaps'] as const) total[name] += tally[name]
      done += 1
      if (done % 200 === 0) say(`${done} of ${places.length} places, ${total.cases} schedules`)
    })
    const [code] = (await once(child, 'exit')) as [number | null]
    return code === 0
  })
  const isGood = (await Promise.all(shares)).every(Boolean)
  const seconds = Math.round((systemClock.monotonicMs() - startedMs) / 1_000)
  say(
    `${total.cases} schedules, ${total.times + total.starts} answers of next compared, ` +
      `${total.inGaps} times in gaps: ${isGood ? 'no difference' : 'DIFFERENT, see above'}; ` +
      `${seconds} s`,
  )
  return isGood
}

async function compareWithPeers(count: number): Promise<boolean> {
  const found = newComparison()
  for (let done = 0; done < count; done += rulesAtOnce) {
    const some = Math.min(rulesAtOnce, count - done)
    compareCron(seed * 1_000_003 + done, some, found)
    await compareRules(seed * 1_000_003 + done, some, found)
    say(`${done + some} expressions and as many rules, ${found.different.length} different`)
  }
  for (const [reason, times] of found.explained) say(`${times} times ${reason}`)
  for (const difference of found.different) say(`DIFFERENT: ${difference}`)
  say(`${found.compared} answers of croner, python-dateutil and libical compared`)
  return found.different.length === 0
}

function say(text: string): void {
  process.stdout.write(`${text}\n`)
}
