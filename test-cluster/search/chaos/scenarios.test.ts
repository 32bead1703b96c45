// Checks that every kind of fault has a chaos scenario, and that docs/internals/testing.md covers
// them.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { drawScenario } from './draw.ts'
import { chains, decodeLinkMask, scenarios } from './scenarios.ts'

test('every kind of fault that can be drawn is in a chain that the tests run', () => {
  const faults = chains.flatMap(({ steps }) => steps(createPrng(1)).map(({ fault }) => fault))
  const known = new Set(faults.map(({ type }) => type))
  for (let seed = 0; seed < 200; seed += 1) {
    const drawn = drawScenario(seed, { minutes: 2, hasNetwork: true })
    for (const { fault, atMs, lastsMs } of drawn.steps(createPrng(seed))) {
      assert.ok(known.has(fault.type), `${fault.type}, of seed ${seed}`)
      assert.ok(atMs + lastsMs <= 120_000, `seed ${seed} is not over in time`)
    }
  }
})

test('the faults of a scenario end before its workload does', () => {
  for (const { name, seconds, steps } of scenarios) {
    for (const { atMs, lastsMs } of steps(createPrng(1))) {
      assert.ok(atMs + lastsMs <= seconds * 1_000, name)
    }
  }
})

test('each of the 63 masks cuts a different set of links', () => {
  const ways = Array.from({ length: 63 }, (_, i) => JSON.stringify(decodeLinkMask(i + 1)))
  assert.equal(new Set(ways).size, 63)
})

test('docs/internals/testing.md names every scenario', () => {
  const path = join(import.meta.dirname, '../../../docs/internals/testing.md')
  const text = readFileSync(path, 'utf8')
  const unnamed = scenarios.filter(({ name }) => !text.includes(`\`${name}\``))
  assert.deepEqual(
    unnamed.map(({ name }) => name),
    [],
  )
})
