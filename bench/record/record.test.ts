// Checks the way from the benchmarks' reports to the tables of the manual.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseArguments } from '../arguments.ts'
import { fillTables, pagePaths } from './pages.ts'
import { listArguments, plan, type Step } from './plan.ts'
import { addPass, type Recording, type Report } from './recording.ts'
import { createReader, divide, showMedian, showSpread } from './series.ts'
import { tables } from './tables.ts'

/** Each pass has a rate for each side. A rate of 0 stands for a run with a fault. */
function record(...passes: Record<string, number>[]) {
  let recording: Recording | undefined
  for (const pass of passes) {
    const runs = Object.entries(pass).map(([id, value]) => ({
      contestant: { id },
      figures: [{ name: 'drain', value }],
      faults: value === 0 ? ['tasks were lost'] : [],
    }))
    const report = { commit: 'abc+', machine: {}, measured: [{ runs }] }
    recording = addPass(recording, 'ingest', report as unknown as Report)
  }
  assert.equal(recording?.commit, 'abc')
  const read = createReader(recording)
  return (side: string, figure = 'drain') => read('ingest', figure, side)
}

test('a side that ran once is compared with the same pass', () => {
  const read = record({ schedd: 1_000 }, { schedd: 2_004 }, { schedd: 6_000, peer: 4_000 })
  assert.equal(showSpread(read('schedd')), '2,000 (1,000–6,000)')
  assert.equal(showSpread(divide(read('schedd'), read('peer'))), '1.5')
})

test('a missed aim and a fault are marked, and a wrong name is refused', () => {
  const read = record({ schedd: 5, peer: 0 })
  assert.equal(showMedian(read('schedd'), { atLeast: 5, atMost: 5 }), '5')
  assert.equal(showMedian(read('schedd'), { atLeast: 6 }), '**5**')
  assert.equal(showMedian(read('schedd'), { atMost: 4 }), '**5**')
  assert.equal(showMedian(divide(read('peer'), read('schedd'))), '0†')
  assert.throws(() => read('other'), /lacks "drain" of other/)
  assert.throws(() => read('schedd', 'rate'), /lacks "rate"/)
})

test('the benchmarks accept every pass of the plan', () => {
  for (const step of Object.values<Step>(plan).filter(({ isSimulated }) => !isSimulated)) {
    for (let pass = 0; pass < step.passes; pass += 1) {
      assert.equal(parseArguments(listArguments(step, pass, '.').slice(1)).reverse, pass === 1)
    }
  }
})

test('the pages show every table, as it was recorded', () => {
  const text = pagePaths.map((path) => readFileSync(path, 'utf8')).join('')
  assert.equal(text, fillTables(text), 'run: npm run bench -- write-tables')
  for (const name of Object.keys(tables)) assert.ok(text.includes(`figures: ${name} -->\n`), name)
})
