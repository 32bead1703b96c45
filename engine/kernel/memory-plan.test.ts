// Checks how `node.memory` is read, and how a node divides it. A failure means that a small node
// outgrows its setting, or that a node without the setting has changed its sizes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseConfig } from './config.ts'
import { computeMemoryPlan } from './memory-plan.ts'

const [mebibyte, gibibyte] = [2 ** 20, 2 ** 30]

function planFor(memory: unknown, machineBytes = 64 * gibibyte) {
  const nodes = [{ id: 1, client: 'a:1', peer: 'a:2', admin: 'a:3' }]
  const settings = { node: { id: 1, dataDirectory: '/d', memory }, cluster: { name: 'c', nodes } }
  return computeMemoryPlan(parseConfig(settings, 'file').node, machineBytes)
}

const listLimits = (plan: object): [string, number][] =>
  Object.entries(plan).filter(([name]) => name.endsWith('BytesMax'))

test('the usual spellings of an amount mean the same', () => {
  const spellings = ['512MiB', '512 MiB', '512M', '512m', '512mb', '512Mi', '0.5G', '524288k']
  for (const amount of [...spellings, ' 512MB ', '536870912', 536_870_912]) {
    assert.equal(planFor(amount).memoryBytes, 512 * mebibyte, String(amount))
  }
})

test('a bad amount is refused with the field, the cause and the fix', () => {
  for (const amount of ['', 'lots', '50%', '1,5G', '-1G', '1GiB 2', '512i', true, null, ['1G']]) {
    assert.throws(() => planFor(amount), /node\.memory: .* is not an amount of memory; give a num/)
  }
  assert.throws(() => planFor('383M'), /node\.memory: "383M" is too little.*at least 384MiB$/)
  assert.throws(() => planFor(512), /node\.memory: 512 has no unit.*at least 384MiB, with its unit/)
})

test('without the setting, only a shared machine limits the heap', () => {
  const alone = planFor(undefined, gibibyte)
  assert.deepEqual(
    listLimits(alone).filter(([, bytes]) => bytes < Infinity),
    [],
  )
  assert.deepEqual([alone.backlogBytes, alone.isFrugal], [gibibyte, false])
  const shared = computeMemoryPlan({ countOnMachine: 4 }, 8 * gibibyte)
  assert.deepEqual(
    listLimits(shared).filter(([, bytes]) => bytes < Infinity),
    [['oldSpaceBytesMax', gibibyte]],
  )
})

test('a small setting limits everything, and a larger one allows no less of anything', () => {
  const [small, large] = [planFor('512MiB'), new Map(listLimits(planFor('1GiB')))]
  for (const [name, bytes] of listLimits(small)) {
    assert.ok(bytes >= mebibyte && bytes < 256 * mebibyte, `${name} is ${bytes}`)
    assert.ok(bytes <= Number(large.get(name)), name)
  }
})

test('a setting above the memory of the machine counts as all of it', () => {
  assert.deepEqual(planFor('8GiB', gibibyte), planFor('1GiB'))
})
