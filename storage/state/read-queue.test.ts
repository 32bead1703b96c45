// Tests the order of reads. If it fails, a search can delay due tasks or the log's writes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { passesMax, type ReadPriority, ReadQueue, readPriorities } from './read-queue.ts'

test('READ-1: reads leave half of the pool free, and an urgent one starts beside scans', () => {
  const queue = new ReadQueue(16)
  const started: string[] = []
  for (const priority of ['scan', 'urgent'] as const) {
    const hang = () => new Promise(() => started.push(priority))
    for (let i = 0; i < 10; i += 1) void queue.run(priority, hang)
  }
  assert.deepEqual([started.length, started.indexOf('urgent')], [8, 6])
})

async function runInOrder(priorities: readonly ReadPriority[]): Promise<ReadPriority[]> {
  const queue = new ReadQueue(2)
  const order: ReadPriority[] = []
  const failing = assert.rejects(queue.run('scan', () => Promise.reject(new Error('broken'))))
  await Promise.all(priorities.map((one) => queue.run(one, async () => order.push(one))))
  await failing
  return order
}

test('READ-2: more urgent reads go first, but starve no others', async () => {
  assert.deepEqual(await runInOrder(readPriorities.toReversed()), readPriorities)
  const order = await runInOrder(['scan', 'scan', ...Array<ReadPriority>(50).fill('ahead')])
  assert.deepEqual(
    [order.indexOf('scan'), order.lastIndexOf('scan')],
    [passesMax, 2 * passesMax + 1],
  )
})
