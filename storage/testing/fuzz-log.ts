// `npm run fuzz:log` damages write-ahead logs in many ways, and checks that no loss goes unnoticed.
//   --cases n     the number of cases (default 100,000)
//   --from n      the number of the first case (default 0); other numbers give other logs
//   --workers n   the number of processes (default 2)
// If a case fails, it prints the case's number and exits with 1.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { parseArgs } from 'node:util'
import { systemClock } from '#base/clock'
import { count, type RotTally, runRotCases, formatTally } from './log-rot-cases.ts'
import type { RotKind, RotOutcome } from './log-rot.ts'

/** A child process reports its results after this many cases. */
const casesPerReport = 500

interface Report {
  readonly cases: readonly (readonly [RotKind, RotOutcome])[]
}

const { values } = parseArgs({
  options: {
    cases: { type: 'string', default: '100000' },
    from: { type: 'string', default: '0' },
    workers: { type: 'string', default: '2' },
    share: { type: 'boolean', default: false },
  },
})
const range = { from: Number(values.from), until: Number(values.from) + Number(values.cases) }
if (values.share) await runShare()
else process.exitCode = (await runInChildProcesses(Number(values.workers))) ? 0 : 1

/** Runs this child process's share of the cases, and reports the results to the parent. */
async function runShare(): Promise<void> {
  let cases: (readonly [RotKind, RotOutcome])[] = []
  const sendReport = (): void => {
    process.send?.({ cases } satisfies Report)
    cases = []
  }
  try {
    await runRotCases(range, (kind, outcome) => {
      cases.push([kind, outcome])
      if (cases.length === casesPerReport) sendReport()
    })
    sendReport()
  } catch (error) {
    console.error(error)
    process.exitCode = 1
  }
  process.disconnect()
}

async function runInChildProcesses(workers: number): Promise<boolean> {
  const tally: RotTally = new Map()
  const startedMs = systemClock.monotonicMs()
  let done = 0
  const size = Math.ceil((range.until - range.from) / workers)
  const shares = Array.from({ length: workers }, async (_, i) => {
    const from = range.from + i * size
    const cases = Math.min(size, range.until - from)
    const options = ['--share', '--from', `${from}`, '--cases', `${cases}`]
    const child = fork(import.meta.filename, options)
    child.on('message', (report: Report) => {
      for (const [kind, outcome] of report.cases) count(tally, kind, outcome)
      done += report.cases.length
    })
    const [code] = (await once(child, 'exit')) as [number | null]
    return code === 0
  })
  const ok = (await Promise.all(shares)).every(Boolean)
  const seconds = (systemClock.monotonicMs() - startedMs) / 1000
  console.log(formatTally(tally))
  const rate = `${Math.round(done / seconds)} cases/s over ${workers} processes`
  console.log(`${done} cases in ${seconds.toFixed(1)} s, ${rate}: ${ok ? 'none silent' : 'BROKEN'}`)
  return ok
}
