// Tests the table that compares schedd with other systems. A failure means that it could show
// schedd ahead where it is behind.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ComparedRun, comparisonTable, type Contestant } from './comparison.ts'

function contestant(name: string): Contestant {
  const open = () => Promise.reject(new Error('nothing is opened here'))
  return { id: name, name, durability: 'D2', open }
}

const ours = contestant('schedd, 3 nodes')
const peer = contestant('peer')

function run(who: Contestant, value: number, faults: readonly string[] = []): ComparedRun {
  return { contestant: who, figures: [{ name: 'rate', value, unit: '/s' }], faults }
}

/** Name, ratio and value of each line below the headings. */
function shortTable(lessIsBetter: boolean, runs: readonly ComparedRun[]): string[][] {
  const lines = comparisonTable({ columns: ['rate'], lessIsBetter }, runs).slice(2)
  return lines.map(([name = '', , ratio = '', value = '']) => [name, ratio, value])
}

test('a ratio above one means that schedd is better, whichever way the figure counts', () => {
  const runs = [run(ours, 300), run(peer, 100)]
  assert.deepEqual(shortTable(false, runs), [
    ['schedd, 3 nodes', '', '300'],
    ['peer', '3 ×', '100'],
  ])
  assert.equal(shortTable(true, runs)[1]?.[1], '0.33 ×')
})

test('repetitions count by their median, and one with a fault marks its line', () => {
  const runs = [run(ours, 100), run(peer, 10), run(peer, 50, ['3 tasks were lost']), run(peer, 20)]
  assert.deepEqual(shortTable(false, runs)[1], ['peer (INVALID)', '5 ×', '20'])
})
